using System.Collections.Immutable;
using System.Text;
using Eos.Kernel;
using Eos.Kv;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Kv;

public class JournalMachineTests
{
    private readonly KvBench _kv = new();

    private Fence Lease(string name, string holder = "a") =>
        new(name, _kv.Give<LeaseGranted>(new AcquireLease(name, holder, TimeSpan.FromSeconds(3))).Token);

    private static ImmutableArray<ReadOnlyMemory<byte>> Events(params string[] events) =>
        [.. events.Select(e => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(e))];

    private static AppendJournal Append(string id, Fence fence, long expected, params string[] events) =>
        new(id, fence, expected, Events(events), []);

    private string Read(string id, long from = 1, long to = long.MaxValue, int maxBytes = 1000)
    {
        var page = _kv.Ask<JournalEvents>(new ReadJournal(id, from, to, maxBytes));
        return string.Join(' ', page.Events.Select(e => $"{e.SequenceNr}:{Encoding.UTF8.GetString(e.Bytes.Span)}"))
            + $" /{page.HighestSequenceNr}{(page.More ? "+" : "")}";
    }

    [Theory]
    [InlineData("7", false)]
    [InlineData("8", true)]
    public void The_next_holder_of_a_lease_inherits_its_claims_from_format_8(string format, bool inherits)
    {
        var rows = ImmutableSortedDictionary<string, string?>.Empty.Add(Eos.Kv.SystemConfiguration.FormatKey, format);
        _kv.Apply(new SetConfiguration(null, rows, null));
        var old = Lease("shard");
        _kv.Give<Done>(Append("d", old, 0, "a"));
        _kv.Give<Done>(new ReleaseLease(old.Lease, old.Token));
        var next = Lease("shard", "b");

        Assert.Equal(inherits ? "shard" : "", _kv.Ask<JournalEvents>(new ReadJournal("d", 1, 1, 1000)).Lease);
        _kv.Give<Refused>(Append("d", old, 1, "late"));
        _kv.Give<Refused>(Append("d", Lease("other"), 1, "foreign"));
        _kv.Give<Refused>(Append("d", next, 0, "outdated"));
        Assert.Equal(inherits, _kv.Apply(new TrimJournal("d", next, 0)).Answer is Done);
        Assert.Equal(inherits, _kv.Apply(Append("d", next, 1, "b")).Answer is Done);
    }

    [Fact]
    public void An_append_claims_only_an_empty_journal_that_has_no_valid_writer()
    {
        var format = ImmutableSortedDictionary<string, string?>.Empty.Add(Eos.Kv.SystemConfiguration.FormatKey, "7");
        _kv.Apply(new SetConfiguration(null, format, null));
        var first = Lease("first");
        var second = Lease("second");
        _kv.Give<Claimed>(new ClaimJournal("claimed", first));

        _kv.Give<Done>(Append("new", first, 0, "a"));
        _kv.Give<Refused>(Append("new", second, 0, "x"));
        _kv.Give<Refused>(Append("claimed", second, 0, "x"));

        _kv.Give<Done>(new ReleaseLease(first.Lease, first.Token));
        _kv.Give<Refused>(Append("other", first, 0, "x"));
        _kv.Give<Refused>(Append("new", second, 1, "x"));
        _kv.Give<Done>(Append("claimed", second, 0, "b"));
        Assert.Equal("1:a /1", Read("new"));
        Assert.Equal("1:b /1", Read("claimed"));
    }

    [Fact]
    public void Only_the_claim_holder_can_append_and_only_at_the_end_of_the_journal()
    {
        var fence = Lease("shard/1");
        Assert.Equal(
            "journal 'dir/1' is claimed by nobody, not by lease 'shard/1' under token 1",
            _kv.Give<Refused>(Append("dir/1", fence, 0, "x")).Text
        );
        Assert.Equal(0, _kv.Give<Claimed>(new ClaimJournal("dir/1", fence)).HighestSequenceNr);
        _kv.Give<Done>(Append("dir/1", fence, 0, "a", "b"));
        Assert.Equal(
            new Refused(Errno.Stale, "journal 'dir/1' ends at 2, not at 0"),
            _kv.Give<Refused>(Append("dir/1", fence, 0, "a", "b"))
        );
        _kv.Give<Done>(Append("dir/1", fence, 2, "", "d"));
        Assert.Equal("1:a 2:b 3: 4:d /4", Read("dir/1"));
        Assert.Equal(" /0", Read("dir/10"));
        Assert.Equal(4, _kv.Give<Claimed>(new ClaimJournal("dir/1", fence)).HighestSequenceNr);
    }

    [Fact]
    public void Journals_with_many_events_after_their_last_snapshot_are_found_page_by_page()
    {
        var fence = Lease("shard/1");
        for (var i = 0; i < 2500; i++)
        {
            var id = i % 5 == 0 ? $"other-{i}" : $"dir-{i}";
            _kv.Give<Claimed>(new ClaimJournal(id, fence));
            _kv.Give<Done>(Append(id, fence, 0, [.. Enumerable.Repeat("e", 1 + i % 3)]));
        }
        _kv.Give<Done>(new PutSnapshot("dir-2", fence, 3, 7, 0, 1, new byte[] { 1 }));
        _kv.Give<Done>(new PutSnapshot("dir-8", fence, 3, 7, 0, 2, new byte[] { 1 })); // an incomplete snapshot
        var found = new List<string>();
        var after = "";
        var pages = 0;
        do
        {
            var page = _kv.Ask<LongJournalsFound>(new FindLongJournals("dir-", after, 3));
            found.AddRange(page.Ids);
            after = page.Next;
            pages = pages + 1;
        } while (after.Length > 0);
        Assert.Equal(3, pages);
        Assert.Equal(
            Enumerable
                .Range(0, 2500)
                .Where(i => i % 5 != 0 && i % 3 == 2 && i != 2)
                .Select(i => $"dir-{i}")
                .Order(StringComparer.Ordinal),
            found.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Appends_of_a_former_lease_holder_are_rejected_before_and_after_the_new_claim()
    {
        var old = Lease("shard/1");
        _kv.Give<Claimed>(new ClaimJournal("d", old));
        _kv.Give<Done>(Append("d", old, 0, "a"));
        _kv.Now += TimeSpan.FromSeconds(3);
        Assert.Contains("has been over", _kv.Give<Refused>(Append("d", old, 1, "late")).Text, StringComparison.Ordinal);
        var now = Lease("shard/1", "b");
        Assert.Equal("lease 'shard/1' has token 5, not 1", _kv.Give<Refused>(new ClaimJournal("d", old)).Text);
        Assert.Equal("lease 'shard/1' has token 5, not 1", _kv.Give<Refused>(Append("d", old, 1, "late")).Text);
        Assert.Equal(1, _kv.Give<Claimed>(new ClaimJournal("d", now)).HighestSequenceNr);
        Assert.StartsWith(
            "journal 'd' is claimed by lease 'shard/1' under token 5,",
            _kv.Give<Refused>(Append("d", old, 1, "late")).Text,
            StringComparison.Ordinal
        );
        _kv.Give<Done>(Append("d", now, 1, "b"));
        Assert.Equal("1:a 2:b /2", Read("d"));
    }

    [Fact]
    public void A_claim_under_another_lease_fences_out_the_previous_writer()
    {
        var a = Lease("node/a", "a");
        var b = Lease("node/b", "b");
        _kv.Give<Claimed>(new ClaimJournal("coordinator", a));
        _kv.Give<Claimed>(new ClaimJournal("coordinator", b));
        Assert.Equal(
            "journal 'coordinator' is claimed by lease 'node/b' under token 2, not by lease 'node/a' under token 1",
            _kv.Give<Refused>(Append("coordinator", a, 0, "x")).Text
        );
        _kv.Give<Done>(Append("coordinator", b, 0, "x"));
    }

    [Fact]
    public void A_journal_is_read_in_size_limited_pages_and_keeps_its_sequence_number_when_trimmed()
    {
        var fence = Lease("s");
        _kv.Give<Claimed>(new ClaimJournal("d", fence));
        _kv.Give<Done>(Append("d", fence, 0, "aaaa", "bbbb", "cccc", "dddd"));
        Assert.Equal("1:aaaa 2:bbbb /4+", Read("d", maxBytes: 9));
        Assert.Equal("3:cccc /4+", Read("d", from: 3, maxBytes: 1));
        Assert.Equal("2:bbbb 3:cccc /4", Read("d", 2, 3));
        Assert.Equal(" /4", Read("d", 5));
        _kv.Give<Done>(new TrimJournal("d", fence, 2));
        Assert.Equal("3:cccc 4:dddd /4", Read("d"));
        _kv.Give<Done>(new TrimJournal("d", fence, long.MaxValue));
        _kv.Give<Done>(new TrimJournal("d", fence, 1));
        Assert.Equal(" /4", Read("d"));
        Assert.Equal(4, _kv.Give<Claimed>(new ClaimJournal("d", fence)).HighestSequenceNr);
        _kv.Give<Done>(Append("d", fence, 4, "e"));
        Assert.Equal("5:e /5", Read("d"));
        Assert.Equal(Errno.Stale, _kv.Give<Refused>(new TrimJournal("d", fence with { Token = 99 }, 5)).Why);
    }

    [Fact]
    public void Oversized_entries_are_rejected_before_submission_and_by_the_state_machine()
    {
        var fence = Lease("s");
        _kv.Give<Claimed>(new ClaimJournal("d", fence));
        var large = new AppendJournal("d", fence, 0, [new byte[KvLimits.MaxValue + 1]], []);
        Assert.Equal(Errno.FileTooLarge, KvLimits.Refusal(large)!.Why);
        Assert.Equal(
            new Refused(Errno.FileTooLarge, "an event has 1048577 bytes, the limit is 1048576"),
            _kv.Give<Refused>(large)
        );
        _kv.Give<Done>(large with { Events = [new byte[KvLimits.MaxValue]] });
        var many = large with
        {
            Events = [.. Enumerable.Repeat((ReadOnlyMemory<byte>)new byte[KvLimits.MaxValue], 17)],
        };
        Assert.Equal(Errno.FileTooLarge, _kv.Give<Refused>(many).Why);
        var set = Request.FromWords("set", "k", new string('x', KvLimits.MaxValue + 1));
        Assert.Equal(
            "-ERR File too large: an argument has 1048577 bytes, the limit is 1048576",
            KvLimits.Refusal(set)!.ToString()
        );
        Assert.Equal(KvLimits.Refusal(set), _kv.Apply(new KvProtocol.UserCommands([set])).Replies.Single());
    }

    [Fact]
    public void The_slot_of_an_id_is_stable_and_all_slots_are_used()
    {
        Assert.Equal(1048, Slots.ComputeSlot("dir/0000000000000001"));
        Assert.Equal(
            Slots.Count,
            Enumerable.Range(0, 100_000).Select(i => Slots.ComputeSlot($"dir/{i:x16}")).Distinct().Count()
        );
    }
}
