//! Real hosts: real servers of OpenSSH on this machine, each in a folder of its own, with
//! accounts of its own that nobody else on the machine sees.

mod accounts;
mod clients;
mod distance;
mod faults;
mod files;
mod hosts;
mod keys;
mod many;
mod outcomes;
mod program;
mod server;
#[path = "../support/mod.rs"]
mod support;
mod ways;
