//! Sizes with decimals against whole numbers of hundredths.

use crate::local_host::{Host, told};

#[test]
fn fractions_of_a_byte_add_up() {
    let host = Host::new("dash");
    let mut random = fastrand::Rng::with_seed(7);
    for (unit, power) in [("KB", 10), ("GB", 30), ("TB", 40)] {
        let (mut rows, mut expected) = (String::new(), String::new());
        for _ in 0..6 {
            let (small, large) = (random.u64(1..100), random.u64(10..90) * 10);
            rows += &format!("0.{small:02}{unit} {}.{}{unit}\n", large / 100, large / 10 % 10);
            for number in [
                small,
                small + large,
                large - small,
                large,
                large * 3 / 10,
                small + large,
                120,
                1000,
                (large << power) / 100 / 4096 * 4096,
            ] {
                expected += &format!("[{number}]");
            }
        }
        let block = format!(
            r#"for r in (probe "cat rows" | match "{{a: size}} {{b: size}}") <
              let sizes = [$r.a ($r.a + $r.b) ($r.b - $r.a) (kept($r.a + 7B) + $r.b - $r.a - 7B) ($r.b * 30%) ([$r.a $r.b] | sum) (1.2{unit})]
              let counts = $sizes | each ($it * 100 / 1{unit})
              let times = $r.a * 1000 / $r.a
              let aligned = $r.b / 4096 * 4096 / 1B
              run "save $counts $times $aligned"
            >"#
        );
        host.write("rows", &rows);
        let ran = host.run_with("fact kept(size: size): size < $size >", &block, &[]);
        assert_eq!(
            host.take("saved").as_ref(),
            Some(&expected),
            "{rows}{}",
            told(&ran)
        );
    }
}
