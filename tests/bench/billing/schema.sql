CREATE DATABASE IF NOT EXISTS billing;
CREATE TABLE IF NOT EXISTS billing.invoice (id int AUTO_INCREMENT PRIMARY KEY, reference varchar(40), done boolean);
CREATE TABLE IF NOT EXISTS billing.booking (id int AUTO_INCREMENT PRIMARY KEY, invoice_id int);
GRANT ALL ON billing.* TO billing IDENTIFIED BY 'only-in-the-lab';
