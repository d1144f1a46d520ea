CREATE TABLE accounts (id int PRIMARY KEY, balance numeric, paid date);
INSERT INTO accounts VALUES (1, 100, current_date - 1);
CREATE TABLE invoices (due timestamptz, since timestamptz, until timestamptz);
CREATE TABLE reminders (id bigserial PRIMARY KEY, email text NOT NULL, due_at timestamptz, sent_at timestamptz);
INSERT INTO reminders (email, due_at) VALUES ('you@example.com', now());
