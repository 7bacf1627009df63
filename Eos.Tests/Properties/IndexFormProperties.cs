using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Properties;

/// <summary>Tests that switching to compact index rows does not change a state machine's results.</summary>
public sealed class IndexFormProperties
{
    private static readonly string[] Journals =
    [
        "dir-0000000000000000",
        "dir-0000000000000100",
        "dir-ff00000000000001",
        "dir-000000000000010A",
        "mover",
    ];

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void Scans_return_the_same_rows_regardless_of_when_the_format_is_raised(int raisedAt)
    {
        Seeds.ForAll(10, first: 0, random =>
        {
            var kept = new Machine();
            var raised = new Machine();
            for (var step = 0; step < 600; step++)
            {
                if (step == raisedAt)
                    raised.Raise();
                if (step % 100 == 0)
                    raised.Kv.Restart();
                var journal = Journals[random.Next(Journals.Length)];
                var change = ChangeOf(random);
                kept.Write(journal, change);
                raised.Write(journal, change);

                var question = new ScanIndex(change.Index, KeyOf(random, 0), KeyOf(random, 0), random.Next(1, 20));
                Assert.Equal(kept.Scan(question), raised.Scan(question));
            }
            Assert.NotEqual(kept.Kv.Machine.Mark.Digest, raised.Kv.Machine.Mark.Digest);
        });
    }

    [Fact]
    public void Compact_rows_are_written_from_format_4_on_and_their_encoding_is_stable()
    {
        var machine = new Machine();
        var file = new IndexOp("files", Convert.FromHexString("0000000000010002"), IndexChange.Set, Spot(), 0);
        machine.Write(Journals[1], file);
        Assert.Empty(machine.RowsOf('I'));

        machine.Raise();
        machine.Write(Journals[1], file);
        Assert.Empty(machine.RowsOf('i'));
        Assert.Equal(["734966696C6573FF00FA0100FE020000020100=210561"], machine.RowsOf('I'));

        static byte[] Spot() => Convert.FromHexString("000000000000010061");
    }

    /// <summary>Returns a random change. Counters and byte values use separate indexes, as in production.</summary>
    private static IndexOp ChangeOf(Random random)
    {
        var key = KeyOf(random, 1);
        byte[] value = [0, 0, 0, 0, 0, 0, (byte)random.Next(2), 0, (byte)random.Next(256)];
        return random.Next(4) switch
        {
            0 => new IndexOp("files", key, IndexChange.Delete, default, 0),
            1 => new IndexOp("file", key, IndexChange.Add, default, random.Next(-2, 3)),
            _ => new IndexOp("files", key, IndexChange.Set, value.AsMemory(0, random.Next(7, 10)), 0),
        };
    }

    /// <summary>Returns one of a few keys, with zero runs near the max length that two bytes can encode.</summary>
    private static byte[] KeyOf(Random random, int leastParts) =>
        [
            .. Enumerable
                .Range(0, random.Next(leastParts, 4))
                .SelectMany(_ =>
                    random.GetItems<byte[]>(
                        [
                            [0],
                            [0],
                            [1],
                            [255],
                            new byte[126],
                        ],
                        1
                    )[0]
                ),
        ];

    private sealed class Machine
    {
        private readonly Dictionary<string, long> _ends = [];
        private readonly Fence _fence;

        public Machine() =>
            _fence = new Fence("s", Kv.Give<LeaseGranted>(new AcquireLease("s", "a", TimeSpan.FromMinutes(1))).Token);

        public KvBench Kv { get; } = new();

        public void Raise() =>
            Kv.Give<ConfigurationSet>(
                new SetConfiguration(
                    null,
                    ImmutableSortedDictionary<string, string?>.Empty.Add(
                        SystemConfiguration.FormatKey,
                        $"{Levels.CompactMetadata}"
                    ),
                    null
                )
            );

        public void Write(string journal, IndexOp change)
        {
            if (_ends.TryAdd(journal, 0))
                Kv.Give<Claimed>(new ClaimJournal(journal, _fence));
            Kv.Give<Done>(new AppendJournal(journal, _fence, _ends[journal]++, [new byte[1]], [change]));
        }

        public string Scan(ScanIndex question)
        {
            var page = Kv.Ask<IndexRows>(question);
            return $"{string.Join(' ', page.Rows.Select(Text))} {page.More}";
        }

        public IEnumerable<string> RowsOf(char form) =>
            Kv.Store.Range(new[] { (byte)'s', (byte)form }, new[] { (byte)'s', (byte)(form + 1) }).Select(Text);

        private static string Text(KvRow row) =>
            $"{Convert.ToHexString(row.Key.Span)}={Convert.ToHexString(row.Value.Span)}";
    }
}
