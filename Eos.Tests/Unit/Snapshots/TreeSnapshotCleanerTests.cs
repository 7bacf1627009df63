using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

public sealed class TreeSnapshotCleanerTests
{
    private const string Top = "/eos/dev/t";

    private readonly NamespaceInMemory _eos = new();
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotCleanerTests()
    {
        _eos.Must(head => new MakeDirectory(head, Top, false, null));
        _tree = new SnapshotsInMemory(_eos, Top).Enable();
    }

    [Fact]
    public void An_expiry_costs_the_same_with_ten_times_as_many_preserved_files() =>
        Assert.Equal(CountExpiry(preserved: 30), new TreeSnapshotCleanerTests().CountExpiry(preserved: 300));

    [Fact]
    public void Each_new_master_resumes_the_work_of_the_last()
    {
        Preserve("old", 300);
        _tree.Clean();
        _tree.Remove("old");

        var masters = 1;
        while (!_tree.Clean(rounds: 1) && masters < 20)
            masters++;

        Assert.InRange(masters, 2, 19);
        Assert.Equal((300, 0), (_tree.StoredFiles.Count(), _eos.Rows.UndoCount));
        Assert.Empty(_tree.Measure().Holders);
    }

    [Fact]
    public void A_file_that_two_snapshots_showed_counts_for_the_one_that_remains()
    {
        _eos.Put($"{Top}/f", size: 10);
        _tree.Create("first");
        _tree.Create("second");
        _eos.Put($"{Top}/f", size: 1);
        Assert.Empty(_tree.Measure().Exclusive);

        _tree.Remove("first");

        Assert.Equal(10ul, _tree.Measure().Exclusive[_tree.Settings.LatestEpoch]);
    }

    [Fact]
    public void The_first_scan_indexes_and_counts_what_format_7_has_stored()
    {
        Preserve("old", 5);
        foreach (var prefix in (byte[][])[UndoKeys.EpochIndex(_tree.Mark), UndoKeys.Queue(_tree.Mark)])
        foreach (var row in _eos.Rows.Scan(UndoRows.Index, prefix, default, 1000).Rows.Skip(1))
            Delete(row.Key);

        Assert.Equal(5ul, Assert.Single(_tree.Measure().Holders).Files);
        _tree.Remove("old");
        _tree.Clean();

        Assert.Equal((5, 0), (_tree.StoredFiles.Count(), _eos.Rows.UndoCount));
    }

    [Fact]
    public void Nothing_is_deleted_while_cleanup_is_paused()
    {
        Preserve("old", 5);
        _tree.Clean();
        _tree.Remove("old");

        Assert.True(_tree.Clean(mayDelete: false));
        Assert.Equal(10, _tree.StoredFiles.Count());
        _tree.Clean();
        Assert.Equal(5, _tree.StoredFiles.Count());
    }

    [Fact]
    public void A_file_that_is_queued_again_during_its_check_stays_in_the_queue()
    {
        var key = UndoKeys.Queued(_tree.Mark, 0, "name");
        _eos.Rows.Apply(default, [UndoRows.Note(key)]);
        var seen = Assert.Single(Queue());
        _eos.Rows.Apply(default, [UndoRows.Note(key)]);

        _eos.Rows.Apply(default, [UndoRows.Dequeue(seen)]);
        _eos.Rows.Apply(default, [UndoRows.Dequeue(Assert.Single(Queue()))]);

        Assert.Empty(Queue());
    }

    /// <summary>Returns the round trips that free three files.</summary>
    private int CountExpiry(int preserved)
    {
        Preserve("kept", preserved);
        Preserve("expiring", 3);
        _tree.Create("latest");
        _tree.Clean();
        _tree.Remove("expiring");

        var stored = _tree.StoredFiles.Count();
        var before = _eos.SentMessages.Count + _eos.Rows.Scans;
        _tree.Clean();
        var roundTrips = _eos.SentMessages.Count + _eos.Rows.Scans - before;

        Assert.Equal(stored - 3, _tree.StoredFiles.Count());
        _tree.AssertReportIsComplete();
        return roundTrips;
    }

    /// <summary>Creates a snapshot of some new files, and then replaces them.</summary>
    private void Preserve(string snapshot, int files)
    {
        for (var number = 0; number < files; number++)
            _eos.Put($"{Top}/{snapshot}-{number}", size: 10);
        _tree.Create(snapshot);
        for (var number = 0; number < files; number++)
            _eos.Put($"{Top}/{snapshot}-{number}", size: 1);
    }

    private IEnumerable<KvRow> Queue() =>
        _eos.Rows.Scan(UndoRows.Index, UndoKeys.Queue(_tree.Mark), default, 10).Rows.Skip(1);

    private void Delete(ReadOnlyMemory<byte> key) =>
        _eos.Rows.Apply(default, [new(UndoRows.Index, key, SystemProtocol.IndexChange.Delete, default, 0)]);
}
