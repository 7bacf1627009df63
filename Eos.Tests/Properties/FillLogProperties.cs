using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Properties;

/// <summary>Compares the log and the data of a fill on a simulated disk with an array of bytes.</summary>
public class FillLogProperties
{
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly byte[] Noise = HttpFiles.Bytes(1, FillLog.MaxDataBytes + Block);

    [Theory]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Crc32C)]
    [InlineData(ChecksumType.Md5)]
    public void Replaying_a_log_after_a_power_cut_gives_the_bytes_and_checksums_of_its_updates(ChecksumType type) =>
        Seeds.ForAll(12, random =>
        {
            var target = new Target(random);
            var updates = Enumerable.Range(0, 4).Select(_ => SomeChanges(random)).ToList();
            var logged = updates.ConvertAll(target.Log);
            target.Medium.CutPower();

            using var data = target.Fills.BeginCopy(target.Key, type);
            var ends = new List<(uint, uint)>();
            foreach (var update in LoggedUpdate.Between(target.ListUpdates(), logged[0].Updates, logged[^1].Open))
            {
                Run(data.Replay(target.PathOf(update), (generation, appends) => ends.Add((generation, appends))));
                if (random.Next(2) == 0)
                    Run(data.UpdateSums());
            }

            Assert.Equal(logged.Select(update => (update.Generation, Target.Appends)), ends);
            AssertHas(FileChange.Apply([], updates.SelectMany(changes => changes)), target, data, type);
        });

    [Fact]
    public void Any_damaged_byte_of_a_log_fails_its_replay_with_EIO() => Seeds.ForAll(2, random =>
        {
            var target = new Target(random);
            var path = target.PathOf(target.Log([new(3, Noise.AsMemory(0, 20)), new(10, null)]));
            var log = target.Medium.Names[path]!;
            using var data = target.Fills.BeginCopy(target.Key, ChecksumType.Adler32);

            for (var at = 0; at < log.Length; at++)
            {
                log.Flip(at);
                var fault = Assert.Throws<DiskFault>(() =>
                    Run(data.Replay(path, (_, _) => Assert.Fail("it has ended")))
                );
                Assert.Equal(Errno.InputOutput, fault.Why);
                log.Flip(at);
            }
        });

    [Fact]
    public void A_bit_that_flips_in_the_copy_never_gets_a_matching_checksum() => Seeds.ForAll(4, random =>
        {
            var target = new Target(random);
            using var data = target.Fills.BeginCopy(target.Key, ChecksumType.Crc32C);
            data.Write(Noise.AsSpan(0, Block), 0);
            if (random.Next(2) == 0)
                Run(data.UpdateSums());
            data.Write(Noise.AsSpan(0, 100), 50);
            target.Medium.Names.Single(name => name.Value?.Length == Block).Value!.Flip(random.Next(Block));

            Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => Run(data.UpdateSums())).Why);
        });

    [Fact]
    public void The_history_of_a_version_skips_uncommitted_updates_and_fails_with_EIO_at_a_gap() =>
        Seeds.ForAll(20, random =>
        {
            var target = new Target(random);
            var committed = Enumerable.Range(0, 5).Select(_ => target.Log([])).ToList();
            var lost = committed.Select(update => update with { Open = new OpenId(target.Ops.Next()) });
            var all = committed.Concat(lost).OrderBy(_ => random.Next()).ToList();
            var first = random.Next(committed.Count);
            var (from, to) = (committed[first].Updates, committed[^1].Open);

            Assert.Equal(committed[first..], LoggedUpdate.Between(all, from, to));
            Assert.Empty(LoggedUpdate.Between(all, to, to));
            all.Remove(committed[random.Next(first, committed.Count)]);
            Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => LoggedUpdate.Between(all, from, to)).Why);
        });

    [Fact]
    public void Only_complete_updates_are_listed_and_none_is_logged_twice() => Seeds.ForAll(2, random =>
        {
            var target = new Target(random);
            var logged = target.Log([]);
            target.Fills.BeginUpdate(target.Key, logged with { Open = new OpenId(target.Ops.Next()) }).Dispose();
            using var data = target.Fills.BeginCopy(target.Key, ChecksumType.Adler32);

            Assert.Equal(Errno.Busy, Assert.Throws<DiskFault>(() => target.Fills.BeginUpdate(target.Key, logged)).Why);
            Assert.Equal([logged], target.ListUpdates());
            Assert.Equal([target.Key], target.Fills.List());
        });

    private static void Run(IEnumerable<int> steps) => Assert.All(steps, bytes => Assert.True(bytes >= 0));

    /// <summary>Returns changes that mostly begin or end at the boundary of a block.</summary>
    private static List<FileChange> SomeChanges(Random random) =>
        [
            .. from _ in Enumerable.Range(0, random.Next(1, 4))
            let at = Math.Max(0, (random.Next(7) * Block) + (random.Next(2) * random.Next(-50, 50)))
            let length = random.GetItems([1, 50, 100, Block, random.Next(1, Noise.Length)], 1)[0]
            select random.Next(3) == 0 ? new FileChange(at, null) : new FileChange(at, Noise.AsMemory(0, length)),
        ];

    private static void AssertHas(byte[] expected, Target target, FillData data, ChecksumType type)
    {
        Run(data.UpdateSums());
        var builder = new BlockTableBuilder(type);
        using var whole = ChecksumStream.Create(type);
        Run(data.Describe(builder, whole));
        var table = builder.ToTable();
        var sum = ChecksumStream.Compute(type, expected);
        Assert.Equal(sum, whole.FinishValue());
        Assert.Equal(sum, builder.CanCombine ? builder.CombinedChecksum : sum);

        // Reading the replica verifies each block against the table.
        var open = new OpenId(target.Ops.Next());
        var layout = LayoutId.Create(LayoutType.Replica, 2, type);
        var file = target.Key.File;
        data.Complete(
            new(file, Target.Directory, open, (ulong)data.Length, sum, layout, default, 0) { Blocks = table }
        );
        target.Disk.Keep(file, open);
        using var stored = target.Disk.Open(file, open);
        var bytes = new byte[stored.Length];
        for (var at = 0; at < bytes.Length; )
            at += stored.Read(bytes.AsSpan(at), at);
        Assert.True(expected.AsSpan().SequenceEqual(bytes), "the copy has other bytes");
    }

    private sealed class Target
    {
        public const uint Appends = 0x8000_0001;
        public static readonly DirectoryId Directory = new(7);

        private OpenId _version;
        private uint _generation;

        public Target(Random random)
        {
            Medium = new SimDisk(new SimRandom((ulong)random.Next()), SystemClock.Instance);
            Disk = new FolderDisk(SimDisk.Root) { Volume = new SimVolume(Medium, dies: null) };
            Key = new FillKey(new FileId(0x2a), Ops.Next());
            _version = new OpenId(Ops.Next());
        }

        public OpSource Ops { get; } = OpSource.Fresh();

        public SimDisk Medium { get; }

        public FolderDisk Disk { get; }

        public FillKey Key { get; }

        public FolderFills Fills => Disk.Fills;

        public List<LoggedUpdate> ListUpdates() => Fills.ListUpdates(Key);

        public string PathOf(LoggedUpdate update) => Fills.PathOf(Key, update.Name);

        public LoggedUpdate Log(List<FileChange> changes)
        {
            var update = new LoggedUpdate(++_generation, new OpenId(Ops.Next()), _version, Directory);
            using var writer = Fills.BeginUpdate(Key, update);
            foreach (var change in changes)
            {
                if (change.Bytes is { } bytes)
                    writer.Write(bytes.Span, change.At);
                else
                    writer.SetLength(change.At);
            }
            writer.Complete(Appends);
            _version = update.Open;
            return update;
        }
    }
}
