//! A host that is far away: each round trip counts.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crate::server::{Reach, Server, request, settings};
use quorate::inventory::{Node, NodeName};

/// How long a packet is on its way.
const DISTANCE: Duration = Duration::from_millis(20);
const COMMANDS: usize = 20;

/// Passes on what it is given, each part after its time on the way.
fn pass_on(mut from: TcpStream, mut to: TcpStream, came: impl Fn() + Send + 'static) {
    let (sender, parts) = std::sync::mpsc::channel::<(Instant, Vec<u8>)>();
    thread::spawn(move || {
        for (at, part) in parts {
            thread::sleep(at.saturating_duration_since(Instant::now()));
            if to.write_all(&part).is_err() {
                return;
            }
        }
        let _ = to.shutdown(Shutdown::Write);
    });
    thread::spawn(move || {
        let mut part = [0; 65_536];
        while let Ok(length @ 1..) = from.read(&mut part) {
            came();
            if sender
                .send((Instant::now() + DISTANCE, part[..length].to_vec()))
                .is_err()
            {
                return;
            }
        }
    });
}

/// A way to a server that is long; its port, and how often the client has answered the server.
fn lengthen_way(server: u16) -> (u16, Arc<AtomicUsize>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let port = listener.local_addr().expect("it has one").port();
    let turns = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&turns);
    thread::spawn(move || {
        while let Ok((near, _)) = listener.accept() {
            let far = TcpStream::connect(("127.0.0.1", server)).expect("the server is there");
            for stream in [&near, &far] {
                stream.set_nodelay(true).expect("it is open");
            }
            let copy = |stream: &TcpStream| stream.try_clone().expect("it is open");
            // Odd: the client spoke last.
            let (asked, answered) = (Arc::clone(&counted), Arc::clone(&counted));
            pass_on(copy(&near), copy(&far), move || {
                asked.fetch_or(1, Ordering::SeqCst);
            });
            pass_on(far, near, move || {
                let _ = answered.try_update(Ordering::SeqCst, Ordering::SeqCst, |turns| {
                    Some(turns + turns % 2)
                });
            });
        }
    });
    (port, turns)
}

#[test]
fn a_command_on_a_far_host_takes_one_round_trip() {
    let server = Server::start("");
    let (port, turns) = lengthen_way(server.port);
    server.know(&format!("[127.0.0.1]:{port}"), "host");
    let mut node = Node::new(NodeName::from("127.0.0.1"));
    node.login.port = Some(port);
    let reach = Reach::new(vec![node], settings(&server.configure("")));
    // The login, and the first channel.
    assert_eq!(reach.run("127.0.0.1", "true"), r#"0 "" """#);
    let before = turns.load(Ordering::SeqCst);
    for _ in 0..COMMANDS {
        let ended = reach.carry_out(request("127.0.0.1", "true"));
        assert_eq!(ended.expect("it runs").status, 0);
    }
    // What the client said last may be counted before or after a command: half a turn more, or less.
    let taken = (turns.load(Ordering::SeqCst) - before).div_ceil(2);
    assert!(
        (COMMANDS..COMMANDS * 3 / 2).contains(&taken),
        "{taken} round trips for {COMMANDS} commands"
    );
}
