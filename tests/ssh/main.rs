//! Real hosts: real servers of OpenSSH on this machine, each in a folder of its own, with
//! accounts of its own that nobody else on the machine sees.

mod accounts;
mod clients;
mod distance;
mod faults;
mod files;
mod hosts;
mod kept_shells;
mod keys;
mod logins;
mod many;
mod outcomes;
mod program;
#[allow(dead_code, reason = "other test programs use the rest")]
#[path = "../support/pty.rs"]
mod pty;
mod recovery;
mod server;
#[path = "../support/mod.rs"]
mod support;
mod ways;
