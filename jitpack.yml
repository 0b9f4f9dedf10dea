before_install:
  - sdk install java 25.0.3-tem
  - sdk use java 25.0.3-tem
install:
  - build/jitpack.sh
