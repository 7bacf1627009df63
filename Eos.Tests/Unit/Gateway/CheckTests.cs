using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests that <c>ns check</c> reports every inconsistency, and nothing for a consistent namespace.</summary>
public abstract class CheckTests
{
    private readonly NamespaceInMemory _eos = new();

    protected CheckTests(bool hasSlots)
    {
        _eos.HasSlots = hasSlots;
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/a/b/c", true, null));
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", true, null));
        foreach (
            var path in new[] { "/eos/dev/f", "/eos/dev/a/f", "/eos/dev/a/b/c/f", "/eos/dev/a/b/c/g", "/eos/dev/d/f" }
        )
            _eos.Put(path);
        _eos.Must(h => new RemoveFile(h, "/eos/dev/a/b/c/g"));
        _eos.Settle();
        Report(replicas: 5);
    }

    private void Report(ulong replicas)
    {
        var last = _eos.View.Filesystems.Values.Single().Report;
        _eos.View = _eos.View.Apply(
            last with
            {
                Sequence = last.Sequence + 1,
                Usage = last.Usage with { Replicas = replicas },
            },
            _eos.Now
        );
    }

    private IReadOnlyList<string> Check()
    {
        _eos.Parts.Clear();
        var done = Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h)));
        Assert.Equal((4ul, 7ul), (done.Files, done.Directories));
        var faults = _eos.Parts.SelectMany(p => p.Faults).Select(f => f.Text).ToList();
        Assert.Equal((ulong)faults.Count, done.Faults);
        return faults;
    }

    private DirectoryId IdOf(string path) =>
        Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, path))).Directory.Id;

    [Fact]
    public void A_consistent_namespace_has_no_findings() => Assert.Empty(Check());

    [Fact]
    public void Only_root_may_run_the_check() =>
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new CheckNamespace(h), 7));

    [Fact]
    public void Missing_and_orphaned_index_rows_are_reported()
    {
        var d = IdOf("/eos/dev/d");
        var file = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, "/eos/dev/d/f"))).File.Id;
        _eos.DamageRows(
            d,
            new SystemProtocol.IndexOp(
                NamespaceIndex.Files,
                NamespaceIndex.Key(file),
                SystemProtocol.IndexChange.Delete,
                default,
                0
            )
        );
        _eos.DamageRows(
            d,
            new SystemProtocol.IndexOp(
                NamespaceIndex.Directories,
                NamespaceIndex.Key(new DirectoryId(999)),
                SystemProtocol.IndexChange.Set,
                NamespaceIndex.Value(new NamespaceIndex.Spot(d, "ghost")),
                0
            )
        );
        Assert.Equal(
            [
                $"file {file} as 'f' in {d}: has no row in the index",
                $"directory {new DirectoryId(999)} as 'ghost' in {d}: has a row in the index but no entry",
            ],
            Check()
        );
    }

    [Fact]
    public void Directory_counts_that_do_not_match_the_entries_are_reported()
    {
        _eos.Damage(IdOf("/eos/dev/d"), s => s with { Counts = s.Counts with { Files = 7 } });
        Assert.Contains(Check(), f =>
            f == "/eos/dev/d: records 7 files, 0 directories, 3 bytes, but has 1 files, 0 directories, 3 bytes"
        );
    }

    [Fact]
    public void Wrong_tree_totals_are_reported()
    {
        _eos.Damage(IdOf("/eos/dev/a"), s =>
            s with
            {
                Totals = s.Totals with { Below = s.Totals.Below with { Files = 9 } },
            }
        );
        Assert.Contains(Check(), f =>
            f.StartsWith("/eos/dev/a: records 10 files", StringComparison.Ordinal)
            && f.Contains(" for its tree, but ", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_directory_with_a_wrong_parent_is_reported()
    {
        _eos.Damage(IdOf("/eos/dev/a/b"), s => s with { Self = s.Self! with { Parent = new DirectoryId(77) } });
        Assert.Contains(Check(), f =>
            f.StartsWith($"/eos/dev/a/b: records {new DirectoryId(77)} as its parent", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_filesystem_with_fewer_replicas_than_the_directories_list_is_reported()
    {
        Report(replicas: 4);
        Assert.Equal(["filesystem 1: has 4 replicas, but the namespace lists 5"], Check());
    }

    [Fact]
    public void Uploads_since_the_last_filesystem_report_are_not_inconsistencies()
    {
        Report(replicas: 0);
        _eos.Replicas = 5;
        Assert.Empty(Check());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_directory_cycle_is_reported_once(ulong length)
    {
        // The last row is a child of the cycle, not part of it.
        for (var i = 0ul; i <= length; i++)
        {
            var key = NamespaceIndex.Key(new DirectoryId(i < length ? 9000 + i : 8000));
            var spot = NamespaceIndex.Value(new NamespaceIndex.Spot(new DirectoryId(9000 + ((i + 1) % length)), "x"));
            _eos.DamageRows(
                IdOf("/eos/dev/d"),
                new SystemProtocol.IndexOp(NamespaceIndex.Directories, key, SystemProtocol.IndexChange.Set, spot, 0)
            );
        }

        Assert.Equal(
            $"cxid:{new DirectoryId(9000)}: is its own ancestor, so no path leads to it",
            Assert.Single(Check(), fault => fault.Contains("ancestor", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_quota_node_whose_usage_does_not_match_its_files_is_reported()
    {
        Assert.IsType<Report>(
            _eos.Do(h => new Administer(h, "quota", "set", [], Options(("g", "99"), ("v", "1T"), ("p", "/eos/dev/d/"))))
        );
        _eos.Settle();
        Assert.Empty(Check());
        _eos.Damage(IdOf("/eos/dev/d"), s =>
            s with
            {
                Totals = s.Totals with { Own = [new OwnerUsage(new Owner(0, 0), new Usage(1, 4, 5, 0, 0))] },
            }
        );
        Assert.Equal(["/eos/dev/d: records a quota usage of 0:0=1,4,5, but the actual usage is 0:0=1,3,3"], Check());
    }

    [Fact]
    public void Totals_that_are_still_propagating_are_not_an_inconsistency()
    {
        _eos.Put("/eos/dev/d/f", size: 9);
        Report(replicas: 6);

        Assert.Empty(Check());
        Assert.Equal(["/eos/dev/d"], _eos.Parts.SelectMany(part => part.Rows).Select(row => row.Path));
    }

    [Fact]
    public void Stale_totals_with_no_pending_update_are_reported()
    {
        _eos.Put("/eos/dev/d/f", size: 9);
        Report(replicas: 6);
        _eos.Damage(IdOf("/eos/dev/d"), s => s with { Totals = s.Totals with { IsDue = false } });

        Assert.StartsWith("/eos/dev/d: its parent counts 1 files, 0 directories, 3 bytes", Assert.Single(Check()));
    }

    [Fact]
    public void Concurrent_changes_are_not_reported_as_inconsistencies()
    {
        Report(replicas: 10_000);
        var changes = 0;
        _eos.Meanwhile = () =>
        {
            var meanwhile = _eos.Meanwhile;
            _eos.Meanwhile = null;
            _eos.Put($"/eos/dev/a/b/n{changes++ % 3}", size: (ulong)changes);
            _eos.Meanwhile = meanwhile;
        };

        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h))).Faults);
        Assert.True(changes > 10);
    }

    [Fact]
    public void Resuming_from_any_position_finds_all_remaining_inconsistencies()
    {
        _eos.Configure("walk-pause = 10ms");
        _eos.Meanwhile = () => _eos.Now += TimeSpan.FromMilliseconds(10);
        Missing_and_orphaned_index_rows_are_reported();
        _eos.Damage(IdOf("/eos/dev/a/b"), s => s with { Counts = s.Counts with { Files = 7 } });
        var all = Check().ToHashSet();
        var parts = _eos.Parts.ToList();
        Assert.Contains(parts, part =>
            part.At.StartsWith(_eos.HasSlots ? "slot:" : "/eos/dev/a/", StringComparison.Ordinal)
        );

        for (var i = 0; i < parts.Count; i++)
        {
            _eos.Parts.Clear();
            var rest = Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h) { After = parts[i].At }));
            var told = parts.Take(i + 1).Concat(_eos.Parts).SelectMany(part => part.Faults);
            Assert.Equal(all, told.Select(fault => fault.Text).ToHashSet());
            Assert.Equal(4 - parts[i].Files, rest.Files);
        }
    }

    [Theory]
    [InlineData("files:x")]
    [InlineData("slot:4096")]
    [InlineData("slot:7:1")]
    [InlineData("9-3@")]
    [InlineData("0-4096@")]
    [InlineData("0-9@slot:10")]
    [InlineData("0-9@/eos")]
    public void An_invalid_resume_position_is_rejected(string after) =>
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => new CheckNamespace(h) { After = after }));

    [Fact]
    public void A_path_is_accepted_as_a_resume_position() =>
        Assert.Equal(2ul, Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h) { After = "/eos/dev/d" })).Files);

    /// <summary>Starts the change at various points of the check, and pauses it after each message in turn.</summary>
    [Theory]
    [InlineData("/eos/dev/a/b", "/eos/dev/d/b")]
    [InlineData("/eos/dev/a/f", "/eos/dev/d/g")]
    [InlineData("/eos/dev/empty", null)]
    public void A_rename_or_removal_that_is_in_progress_is_not_an_inconsistency(string path, string? target)
    {
        for (var (cut, isWhole) = (0, false); !isWhole; cut++)
        for (var begin = 0; begin < 40; begin += 4)
        {
            _eos.Must(h => new MakeDirectory(h, "/eos/dev/empty", true, null));
            _eos.Settle();
            _eos.ClearPathCache();
            Report(replicas: 5);
            var head = _eos.HeadOfAnother();
            IRequest change = target is null ? new RemoveDirectory(head, path) : new Rename(head, path, target, false);
            var step = -begin;
            _eos.Meanwhile = () => Advance(step++);

            Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h)));
            Assert.Empty(_eos.Parts.SelectMany(part => part.Faults).Select(fault => $"{cut}, {begin}: {fault.Text}"));
            _eos.Meanwhile = null;
            Advance(30);
            _eos.ClearPathCache();
            if (target is not null && _eos.Has(target) == true)
                (path, target) = (target, path);

            void Advance(int at)
            {
                if (at == 0)
                    isWhole = _eos.DoUntil(change, cut) is not null;
                if (at != 30)
                    return;
                _eos.Do(change); // It may have been aborted by now.
                _eos.Heal();
            }
        }
    }

    private static ImmutableSortedDictionary<string, string> Options(params (string Key, string Value)[] args) =>
        args.ToImmutableSortedDictionary(w => w.Key, w => w.Value, StringComparer.Ordinal);

    public sealed class ByPaths() : CheckTests(hasSlots: false)
    {
        [Fact]
        public void Slot_ranges_are_rejected() =>
            Assert.Equal(Errno.NotSupported, _eos.Refusal(h => new CheckNamespace(h) { After = "0-9@" }));
    }

    public sealed class BySlots() : CheckTests(hasSlots: true)
    {
        [Theory]
        [InlineData(true)]
        [InlineData(false)]
        public void A_directory_without_an_entry_in_its_parent_is_reported(bool hasRow)
        {
            var (d, lost) = (IdOf("/eos/dev/d"), new DirectoryId(999));
            var seed = _eos.State(d).Self! with { Id = lost, Parent = d };
            _eos.Tell(new DirectoryProtocol.Begin(lost, new(_eos.Facts.NewOp(), 0, Caller.Root), seed));
            var spot = NamespaceIndex.Value(new NamespaceIndex.Spot(d, "lost"));
            if (hasRow)
                _eos.DamageRows(
                    d,
                    new(NamespaceIndex.Directories, NamespaceIndex.Key(lost), SystemProtocol.IndexChange.Set, spot, 0)
                );

            var path = hasRow ? "/eos/dev/d/lost" : $"cxid:{lost}";
            Assert.Equal($"{path}: has no name in its parent {d}", Assert.Single(Check().Skip(hasRow ? 1 : 0)));
        }

        [Fact]
        public void Disjoint_slot_ranges_together_report_each_inconsistency_once()
        {
            Missing_and_orphaned_index_rows_are_reported();
            _eos.Damage(IdOf("/eos/dev/a/b"), s => s with { Counts = s.Counts with { Files = 7 } });
            Report(replicas: 4);
            var whole = Check();

            var edge = SlotRange.SlotOf(IdOf("/eos/dev/d"));
            _eos.Parts.Clear();
            var ends = new[] { $"0-{edge - 1}@", $"{edge}-{edge}@", $"{edge + 1}-4095@" }
                .Select(range => Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h) { After = range })))
                .ToList();

            Assert.Equal(whole.Order(), _eos.Parts.SelectMany(part => part.Faults).Select(f => f.Text).Order());
            Assert.Equal((1ul, 2ul), (ends[1].Files, ends[1].Faults));
            Assert.Equal((4, 7), (ends.Sum(end => (int)end.Files), ends.Sum(end => (int)end.Directories)));
        }

        [Fact]
        public void A_sample_checks_the_entries_of_its_slots_and_scans_no_index()
        {
            Missing_and_orphaned_index_rows_are_reported();
            var slot = SlotRange.SlotOf(IdOf("/eos/dev/d"));
            _eos.Parts.Clear();

            var done = _eos.Do(h => new CheckNamespace(h) { After = $"{slot}-{slot}-sample@" });

            Assert.Equal(1ul, Assert.IsType<TreeDone>(done).Files);
            Assert.EndsWith("has no row in the index", Assert.Single(_eos.Parts.SelectMany(part => part.Faults)).Text);
        }

        [Theory]
        [InlineData(1, 0, "0-40-sample")]
        [InlineData(1, 4095, "4055-4095-sample")]
        [InlineData(0.001, 4103, "7-7-sample")]
        [InlineData(100, 77, "0-4095-sample")]
        public void A_sample_covers_at_least_the_requested_percentage_of_slots(
            double percent,
            uint random,
            string range
        ) => Assert.Equal(range, $"{SlotRange.Parse(CheckSample.Choose(percent, random))}");

        [Fact]
        public void The_check_wakes_no_directory_batches_queries_and_resumes_within_a_large_directory()
        {
            for (var i = 0; i < 600; i++)
                _eos.Must(h => new MakeDirectory(h, $"/eos/dev/d/{i:d3}", false, null));
            _eos.Settle();
            _eos.Configure("walk-pause = 10ms");
            _eos.Meanwhile = () => _eos.Now += TimeSpan.FromMilliseconds(1);
            _eos.SentMessages.Clear();
            _eos.Do(h => new CheckNamespace(h));
            Assert.InRange(_eos.SentMessages.OfType<ReadReport>().Count(), 3, 10);

            var within = _eos.Parts.First(part => part.At.EndsWith(":511", StringComparison.Ordinal));
            var rest = Assert.IsType<TreeDone>(_eos.Do(h => new CheckNamespace(h) { After = within.At }));
            Assert.Equal(607ul, within.Directories + rest.Directories);
            Assert.DoesNotContain(_eos.Parts.SelectMany(part => part.Faults), fault => fault.Path != "/");
            Assert.All(_eos.SentMessages, told => Assert.True(told is DirectoryProtocol.ISleepQuery { InSleep: true }));
        }
    }
}
