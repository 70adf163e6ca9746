use super::{SimulatedCluster, run};

#[test]
fn simulated_shell_agrees_with_sh() {
    let cluster = SimulatedCluster::from_default();
    for text in include_str!("../../../../tests/data/shell_texts.txt").lines() {
        let real = std::process::Command::new("sh").args(["-c", text]).output();
        let (real, simulated) = (real.expect("sh starts"), run(&cluster, "node1", text));
        let streams = [real.stdout, real.stderr].map(|it| String::from_utf8(it).expect("text"));
        assert_eq!(Some(simulated.status), real.status.code(), "{text}");
        assert_eq!([simulated.output, simulated.errors], streams, "{text}");
    }
}
