jdk:
  - openjdk17
install:
  - build/jitpack.sh
