using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests the indexes by which the tracker and the lifecycle service find their work.</summary>
public sealed class WorkIndexTests
{
    private const string Temporary = ".sys.a#.f.1",
        Parts = ".sys.a#.big.2";

    private readonly BucketInMemory _bucket = new();

    public WorkIndexTests()
    {
        _bucket.Configure(ObjectAttributes.Lifecycle, "<LifecycleConfiguration/>");
        Eos.Put("/eos/dev/f");
        Eos.RenameUnchecked("/eos/dev/f", Temporary);
        Eos.Must(head => new MakeDirectory(head, "/eos/dev/big", false, null));
        Eos.RenameUnchecked("/eos/dev/big", Parts);
    }

    private NamespaceInMemory Eos => _bucket.Eos;

    [Fact]
    public void The_services_find_their_work_in_the_indexes()
    {
        Assert.Equal([$"check {Parts}", $"check {Temporary}"], Plan(new TrackerService()));
        Assert.Equal([$"apply the lifecycle rules of {BucketInMemory.Path}"], Plan(new LifecycleService()));
    }

    [Fact]
    public void The_rows_end_with_their_entries()
    {
        RemoveAll();

        Assert.Equal((0, 0), CountRows());
    }

    [Fact]
    public void A_walk_adds_the_rows_of_older_data_and_the_services_delete_them_when_it_is_gone()
    {
        var rows = DropRows();
        Assert.Equal((0, 0), CountRows());

        new ServicesInMemory(Eos).Start(new HealthService()).RunSteps();
        Assert.Equal(2, Plan(new TrackerService()).Count);
        Assert.Single(Plan(new LifecycleService()));

        rows.ForEach(row => Eos.DamageRows(row.Owner, row.Change)); // The test double checks each deletion.
        RemoveAll();
        Assert.Equal((2, 1), CountRows());
        var master = new ServicesInMemory(Eos).Start(new TrackerService()).Start(new AlwaysOn(new LifecycleService()));
        Eos.Now += TimeSpan.FromHours(1);
        master.RunSteps();
        Assert.Equal((0, 0), CountRows());
    }

    [Fact]
    public void A_directory_that_cannot_be_read_keeps_its_rows()
    {
        Eos.Refuses = message => message is DirectoryProtocol.Lookup or DirectoryProtocol.Peek;

        Assert.Empty(ServicesInMemory.ReadAll(Eos, new FileSource.Unfinished()));
        Assert.Empty(ServicesInMemory.ReadAll(Eos, new FileSource.Lifecycles()));
    }

    [Fact]
    public void A_walk_adds_nothing_to_a_complete_index() =>
        Assert.Empty(ServicesInMemory.ReadAll(Eos, new FileSource.Walk(WalkTarget.MissingRows)));

    [Fact]
    public void A_rename_adds_and_deletes_the_row_of_an_unfinished_upload()
    {
        var model = DirectoryModel.Begun();
        model.Put("f", 1);

        Assert.Equal([IndexChange.Set], ChangesOfRename("f", Temporary));
        Assert.Equal([IndexChange.Delete], ChangesOfRename(Temporary, "f"));

        List<IndexChange> ChangesOfRename(string from, string to)
        {
            var before = model.State;
            var e = model.Tell(new DirectoryProtocol.Rename(DirectoryModel.Id, model.Call(), from, to, false)).Events[
                0
            ];
            var rows = IndexRules.Changes(before, e, before.Apply(e));
            return [.. rows.Where(row => row.Index == UploadIndex.Name).Select(row => row.Change)];
        }
    }

    private List<string> Plan(IService service)
    {
        var context = new ServicesInMemory(Eos).CurrentContext;
        var source = Assert.Single(service.Sources(context));
        var jobs = ServicesInMemory.ReadAll(Eos, source.Files).Select(item => source.Plan(item, context, new([])));
        return [.. jobs.OfType<Job>().Select(job => job.Text)];
    }

    private void RemoveAll()
    {
        Eos.RenameUnchecked($"/eos/dev/{Temporary}", "f");
        Eos.RenameUnchecked($"/eos/dev/{Parts}", "big");
        Eos.Must(head => new RemoveDirectory(head, BucketInMemory.Path));
    }

    /// <summary>Deletes the rows that a directory of format 7 would not have written, and returns them.</summary>
    private List<(DirectoryId Owner, IndexOp Change)> DropRows()
    {
        var rows = (
            from owner in (DirectoryId[])[_bucket.Record.Parent, _bucket.Record.Id]
            from row in IndexRules.RowsOf(Eos.State(owner))
            where row.Index is UploadIndex.Name or NamespaceIndex.Lifecycle
            select (Owner: owner, Change: row)
        ).ToList();
        rows.ForEach(row => Eos.DamageRows(row.Owner, row.Change with { Change = IndexChange.Delete }));
        return rows;
    }

    private (int Uploads, int Lifecycles) CountRows() =>
        (
            Eos.Rows.Scan(UploadIndex.Name, default, default, 10).Rows.Length,
            Eos.Rows.Scan(NamespaceIndex.Lifecycle, default, default, 10).Rows.Length
        );

    private sealed class AlwaysOn(IService service) : IService
    {
        public string Name => service.Name;

        public bool IsOn(ServiceContext facts) => true;

        public int MaxConcurrency(ServiceContext facts) => 1;

        public IEnumerable<Source> Sources(ServiceContext facts) => service.Sources(facts);
    }
}
