using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

/// <summary>
/// Tests that a state file always matches the in-memory table, and after a crash matches the table as of its mark.
/// </summary>
public class StateProperties
{
    private const int Keys = 12;

    private static void ForAllSeeds(Action<Random> law) => Seeds.ForAll(20, law);

    [Fact]
    public void Rows_and_ranges_match_the_in_memory_table_even_after_reopening() =>
        ForAllSeeds(random =>
        {
            using var folder = new TemporaryFolder();
            var knobs = StateFiles.CreateSettings($"cache-size = {random.Next(2) * 2000}, behind-size = 64 KiB");
            var model = new MemoryStore();
            var state = StateFiles.Open(folder.Of("state.db"), knobs);
            var expected = new DigestTrackingStore(model);
            var actual = new DigestTrackingStore(state);
            for (var index = 1ul; index <= 60; index++)
            {
                for (var change = random.Next(4); change > 0; change--)
                    Change(random, expected, actual);
                Assert.Equal(Random(model, random, out var key, out var range), Random(state, key, range));
                Commit(index, model, expected, state, actual);
                if (random.Next(3) == 0)
                    state.FlushIfDue();
                if (random.Next(15) > 0)
                    continue;
                state.Close();
                if (random.Next(2) == 0)
                    StateFiles.MakeOld(folder.Of("state.db")); // The file is converted while it is in use.
                state = StateFiles.Open(folder.Of("state.db"), knobs);
                actual = new DigestTrackingStore(state);
                Assert.Equal(model.Mark, state.Mark);
            }
            Assert.Equal(model.All(), state.All());
            state.Close();
        });

    [Fact]
    public void After_a_crash_at_any_moment_the_rows_match_the_stored_mark() =>
        ForAllSeeds(random =>
        {
            using var folder = new TemporaryFolder();
            // Prevent checkpoints, or a copy of the two files would differ from what a crash leaves.
            var knobs = StateFiles.CreateSettings("checkpoint-after = 1 GiB");
            var model = new MemoryStore();
            var history = new Dictionary<ulong, List<(string, string)>> { [0] = [] };
            using var state = StateFiles.Open(folder.Of("state.db"), knobs);
            var expected = new DigestTrackingStore(model);
            var actual = new DigestTrackingStore(state);
            for (var index = 1ul; index <= 30; index++)
            {
                for (var change = random.Next(4); change > 0; change--)
                    Change(random, expected, actual);
                Commit(index, model, expected, state, actual);
                history[index] = model.All();
                state.FlushIfDue();
                if (random.Next(6) > 0)
                    continue;
                var crashed = folder.Of($"{index}.db");
                File.Copy(folder.Of("state.db"), crashed);
                File.Copy(folder.Of("state.db-wal"), crashed + "-wal");
                using var again = StateFiles.Open(crashed, knobs);
                Assert.Equal(history[again.Sealed.Position.Index.Value], again.All());
                Assert.Equal(again.Sealed.Position.Index, again.Mark.Applied);
            }
        });

    [Fact]
    public void A_view_keeps_the_rows_of_its_batch_while_later_ones_are_applied_and_flushed() =>
        ForAllSeeds(random =>
        {
            using var folder = new TemporaryFolder();
            using var state = StateFiles.Open(folder.Of("state.db"), StateFiles.CreateSettings("cache-size = 0"));
            var model = new MemoryStore();
            var expected = new DigestTrackingStore(model);
            var actual = new DigestTrackingStore(state);
            for (var index = 1ul; index <= 60; index++)
            {
                var key = SystemKey(random);
                var range = (SystemKey(random), SystemKey(random));
                var before = (Some: Random(model, key, range), All: model.All());

                Assert.True(state.Views.TryRead(ReadAfterNextBatch, out var seen));

                Assert.Equal(before.Some, seen.Some);
                Assert.Equal(before.All, seen.All);

                (List<(string, string)> Some, List<(string, string)> All) ReadAfterNextBatch(IKvStore view)
                {
                    for (var change = random.Next(4); change > 0; change--)
                        Change(random, SystemKey(random), expected, actual);
                    Commit(index, model, expected, state, actual);
                    if (random.Next(3) == 0)
                        state.WhenWritten(() => { });
                    state.FlushIfDue();
                    return (Random(view, key, range), view.All());
                }
            }
        });

    private static byte[] SystemKey(Random random) => [KeySpace.System, .. Key(random)];

    private static void Change(Random random, DigestTrackingStore expected, DigestTrackingStore actual) =>
        Change(random, Key(random), expected, actual);

    private static void Change(Random random, byte[] key, DigestTrackingStore expected, DigestTrackingStore actual)
    {
        if (random.Next(3) == 0)
        {
            Assert.Equal(expected.Delete(key), actual.Delete(key));
            return;
        }
        var value = new byte[random.Next(5) == 0 ? 0 : random.Next(2000)];
        random.NextBytes(value);
        if (expected.Store.Get(key) is null && random.Next(2) == 0)
            actual.Add(key, value);
        else
            actual.Put(key, value);
        expected.Put(key, value);
    }

    private static void Commit(
        ulong index,
        MemoryStore model,
        DigestTrackingStore expected,
        StateFile state,
        DigestTrackingStore actual
    )
    {
        model.Commit(new KvMark(new LogIndex(index), TimeSpan.FromMilliseconds(index), expected.Digest));
        state.Commit(new KvMark(new LogIndex(index), TimeSpan.FromMilliseconds(index), actual.Digest));
        Assert.Equal(expected.Digest, actual.Digest);
        state.Seal(index);
    }

    private static List<(string, string)> Random(
        IKvStore store,
        Random random,
        out byte[] key,
        out (byte[] From, byte[] Until) range
    )
    {
        key = Key(random);
        range = (Key(random), Key(random));
        return Random(store, key, range);
    }

    private static List<(string, string)> Random(IKvStore store, byte[] key, (byte[] From, byte[] Until) range) =>
        [
            ("get", store.Get(key) is { } value ? Convert.ToHexString(value.Span) : "none"),
            .. store.Between(range.From, range.Until),
        ];

    /// <summary>Returns a random key. Some keys are long and share a long prefix.</summary>
    private static byte[] Key(Random random)
    {
        var k = (byte)random.Next(Keys);
        return k switch
        {
            < 3 => [k],
            < 10 => [1, k],
            _ => [1, .. new byte[1000], k],
        };
    }
}
