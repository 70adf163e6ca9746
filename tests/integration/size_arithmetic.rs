//! Sizes with decimals against whole numbers of hundredths.

use crate::local_host::{Host, Way, told};

#[test]
fn fractions_of_a_byte_add_up() {
    let hosts = [Way::Run, Way::Script, Way::Script].map(|way| Host::new("dash", way));
    hosts[2].replace_program("awk", "busybox");
    let mut random = fastrand::Rng::with_seed(7);
    for unit in ["MB", "GB", "TB"] {
        let (mut rows, mut expected) = (String::new(), String::new());
        for _ in 0..6 {
            let (small, large) = (random.u64(1..100), random.u64(10..90) * 10);
            rows += &format!("0.{small:02}{unit} {}.{}{unit}\n", large / 100, large / 10 % 10);
            for hundredths in [
                small,
                small + large,
                large - small,
                large / 2,
                large * 3 / 10,
                small + large,
                120,
            ] {
                expected += &format!("[{hundredths}]");
            }
        }
        let block = format!(
            r#"for r in (probe "cat rows" | match "{{a: size}} {{b: size}}") <
              let sizes = [$r.a ($r.a + $r.b) ($r.b - $r.a) ($r.b / 2) ($r.b * 30%) ([$r.a $r.b] | sum) (1.2{unit})]
              let counts = $sizes | each ($it * 100 / 1{unit})
              run "save $counts"
            >"#
        );
        for host in &hosts {
            host.write("rows", &rows);
            let ran = host.run(&block);
            assert_eq!(
                host.take("saved").as_ref(),
                Some(&expected),
                "{rows}{}",
                told(&ran)
            );
        }
    }
}
