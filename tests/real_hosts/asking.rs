//! How a program asks its test.

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;

use crate::wire::{Call, Reply, SOCKET};

/// All that this program is given to read.
pub fn read_input() -> Result<String, String> {
    let mut input = Vec::new();
    std::io::stdin()
        .read_to_end(&mut input)
        .map_err(|why| why.to_string())?;
    Ok(String::from_utf8_lossy(&input).into_owned())
}

/// Writes what a command wrote, and gives its status.
pub fn pass_on(status: i32, output: &str, errors: &str) -> Result<i32, String> {
    // Whoever reads may have gone: no fault of the command.
    let _ = std::io::stderr().write_all(errors.as_bytes());
    let mut out = std::io::stdout();
    let _ = out.write_all(output.as_bytes()).and_then(|()| out.flush());
    Ok(status)
}

/// Reaches the test.
pub fn reach_test() -> Result<UnixStream, String> {
    let path = std::env::var_os(SOCKET).ok_or("there is no test to ask")?;
    UnixStream::connect(path).map_err(|why| why.to_string())
}

/// Asks the test, which answers once.
pub fn ask_test(mut stream: UnixStream, call: &Call) -> Result<Reply, String> {
    let told = |why: &dyn std::fmt::Display| why.to_string();
    let mut line = serde_json::to_vec(call).map_err(|why| told(&why))?;
    line.push(b'\n');
    stream.write_all(&line).map_err(|why| told(&why))?;
    let mut reply = Vec::new();
    stream.read_to_end(&mut reply).map_err(|why| told(&why))?;
    serde_json::from_slice(&reply).map_err(|why| told(&why))
}
