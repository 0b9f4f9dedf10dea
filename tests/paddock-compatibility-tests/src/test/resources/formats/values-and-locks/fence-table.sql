CREATE TABLE paddock_fence (resource VARCHAR(200) NOT NULL PRIMARY KEY, token BIGINT NOT NULL, owner CHAR(32) NOT NULL);
INSERT INTO paddock_fence VALUES ('Report', 7, 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa');
INSERT INTO paddock_fence VALUES ('floor', 7, '--------------------------------');
