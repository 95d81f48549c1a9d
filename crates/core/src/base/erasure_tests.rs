use super::*;

#[test]
fn the_parity_equals_that_of_isa_l_and_any_enough_shards_give_the_others() {
    let lines = include_str!("../../../../tests/fixtures/erasure/isa-l.txt").lines();
    let mut codes = 0;
    for line in lines.filter(|line| !line.starts_with('#')) {
        let words: Vec<&str> = line.split(' ').collect();
        let code = ErasureCode {
            data: words[0].parse().unwrap(),
            parity: words[1].parse().unwrap(),
            cell_blocks: 1,
        };
        let shards: Vec<Vec<u8>> = words[2..].iter().map(|shard| hex::decode(shard).unwrap()).collect();
        let length = shards[0].len();
        let mut parity = vec![vec![0; length]; code.parity.into()];
        for (index, shard) in shards[..code.needed()].iter().enumerate() {
            let mut out: Vec<&mut [u8]> = parity.iter_mut().map(Vec::as_mut_slice).collect();
            code.add_to_parity(index, shard, &mut out).unwrap();
        }
        assert_eq!(parity, shards[code.needed()..], "{code:?}");
        for lost in 1..1_u32 << code.width() {
            let targets: Vec<usize> = (0..code.width()).filter(|index| lost >> index & 1 == 1).collect();
            let source = |index| (!targets.contains(&index)).then(|| &shards[index][..]);
            let (sources, mut out) = ((0..code.width()).map(source).collect::<Vec<_>>(), Vec::new());
            out.resize(targets.len(), vec![0xA5; length]);
            let rebuilt = code.rebuild(
                &sources,
                &targets,
                &mut out.iter_mut().map(Vec::as_mut_slice).collect::<Vec<_>>(),
            );
            let rebuilt = rebuilt.map(|()| out);
            let expected: Vec<_> = targets.iter().map(|index| shards[*index].clone()).collect();
            assert_eq!(
                rebuilt,
                (targets.len() <= usize::from(code.parity)).then_some(expected),
                "{code:?} {targets:?}"
            );
        }
        codes += 1;
    }
    assert_eq!(codes, 28);
}

#[test]
fn the_pieces_of_a_payload_fill_its_data_shards_in_order() {
    let code = ErasureCode { data: 3, parity: 2, cell_blocks: 2 };
    for length in [0, 1, 131_072, 131_073, 393_216, 1_000_000] {
        let mut ends = [0; 3];
        for piece in code.pieces(0..length) {
            assert_eq!(piece.offset, ends[piece.index]);
            assert_eq!(code.payload_offset(piece.index, piece.offset), piece.range.start);
            ends[piece.index] += piece.range.end - piece.range.start;
        }
        assert_eq!(ends, [0, 1, 2].map(|index| code.shard_length(index, length)));
        assert_eq!(code.shard_length(4, length), ends[0]);
    }
}
