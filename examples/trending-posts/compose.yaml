# Everything in containers. First, in the root of the repository:
#   mvn -pl examples/trending-posts -am -Dmaven.test.skip=true package
# then here: docker compose up, and http://127.0.0.1:8080/
services:
  postgres:
    image: postgres:18
    environment:
      POSTGRES_HOST_AUTH_METHOD: trust
    volumes:
      - ./src/main/sql/posts.sql:/docker-entrypoint-initdb.d/posts.sql:ro
    healthcheck:
      # By TCP, which the server takes only when it has run the script.
      test: pg_isready --host 127.0.0.1 --username postgres
      interval: 2s
      retries: 90

  redis:
    image: redis:7

  application:
    image: eclipse-temurin:25-jre
    command: java -Xmx256m -jar /trending-posts.jar
    environment:
      SPRING_PROFILES_ACTIVE: early-refresh
      SPRING_DATA_REDIS_HOST: redis
      SPRING_DATASOURCE_URL: jdbc:postgresql://postgres:5432/postgres
    volumes:
      - ./target/trending-posts.jar:/trending-posts.jar:ro
    deploy:
      replicas: 3
    depends_on:
      postgres:
        condition: service_healthy
      redis:
        condition: service_started

  front:
    image: nginx:1.29-alpine
    ports:
      - "127.0.0.1:8080:80"
    configs:
      - source: front
        target: /etc/nginx/conf.d/default.conf
    depends_on:
      - application

configs:
  front:
    # The name stands for all instances, which take turns.
    content: |
      server {
        listen 80;
        location / {
          proxy_pass http://application:8080;
        }
      }
