CREATE TABLE teams (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL, team_id int REFERENCES teams);
INSERT INTO teams VALUES (1, 'compilers'), (2, 'databases');
INSERT INTO users VALUES (1, 'Ada', 1), (2, 'Edgar', 2), (3, 'Grace', 1);
ALTER TABLE users REPLICA IDENTITY FULL;
CREATE PUBLICATION holdfast FOR TABLE teams, users WITH (publish_via_partition_root = true);
