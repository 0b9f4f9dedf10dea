CREATE TABLE paddock_fence (resource VARCHAR(200) /*!80017 CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_bin */ /*M!100202 CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin */ NOT NULL PRIMARY KEY, token BIGINT NOT NULL, owner CHAR(32) NOT NULL);
INSERT INTO paddock_fence VALUES ('Report', 7, 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa');
INSERT INTO paddock_fence VALUES ('floor', 7, '--------------------------------');
