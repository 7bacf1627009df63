using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Roster;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests other features on a file that has one location, one stale copy and the log of a fill.</summary>
public sealed class FilledFileTests
{
    private static readonly FsId Target = new(1),
        Location = new(2),
        Stale = new(3);

    private readonly NamespaceInMemory _eos = new();
    private string _path = "/eos/dev/f";

    public FilledFileTests()
    {
        _eos.AddFilesystem(Location.Value);
        _eos.AddFilesystem(Stale.Value);
        var options = NoOptions
            .SetItem("eos.layout.type", "replica")
            .SetItem("eos.layout.nstripes", "2")
            .SetItem("eos.excludefsid", $"{Target}");
        var open = Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, _path, 3, true, null) { Options = options }));
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(open, 3));

        KeepOnline(Target, Location);
        Assert.IsType<FstProtocol.Committed>(_eos.Commit(Open(), 9));
    }

    [Fact]
    public void Every_filesystem_with_data_lists_the_file_until_the_fill_completes_even_after_a_move()
    {
        Assert.Equal([Target, Location, Stale], Listing());

        _eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, null));
        MoveTo("/eos/dev/d/f");
        Assert.Equal([Target, Location, Stale], Listing());

        Complete();
        Assert.Equal([Target, Location], Listing());
    }

    [Fact]
    public void A_stale_copy_is_claimed_by_its_file()
    {
        var info = Info();
        var copy = Assert.Single(info.File.Content.StaleCopies);
        var query = new FstProtocol.WhoOwns(info.Parent, _eos.Head().Op, Stale, [new(info.File.Id, copy.Open)]);

        var answer = Assert.IsType<FstProtocol.Owned>(_eos.Tell(query));

        Assert.Equal(FstProtocol.Ownership.Keep, Assert.Single(answer.Verdicts));
    }

    [Fact]
    public void The_query_of_the_target_ends_an_idle_update_under_an_earlier_name()
    {
        Open();
        MoveTo("/eos/dev/g");
        _eos.Now += TimeSpan.FromMinutes(1);

        Complete();

        Assert.Empty(_eos.State(Info().Parent).Opens);
    }

    [Fact]
    public void A_log_cannot_be_tagged_as_a_location() =>
        Assert.Equal(Errno.TryAgain, _eos.Refusal(h => new TagPlace(h, _path, Target, PlaceTag.Add)));

    [Fact]
    public void A_record_without_copies_claims_no_filesystem() =>
        Assert.Empty(Info().File.WithoutCopies().Content.Holders);

    [Fact]
    public void The_node_of_the_target_may_stop_only_after_the_fill()
    {
        Assert.StartsWith("node1 is making the only spare copy", Assert.IsType<Refused>(CheckStop()).Text);

        Complete();

        Assert.IsType<Done>(CheckStop());
    }

    [Fact]
    public void Health_names_the_fill()
    {
        var content = Info().File.Content;

        Assert.Equal(
            "it has 1 of 2 copies; a new copy on filesystem 1 is not complete yet",
            DegradedFileHealth.Explain(_eos.Facts.Places.Evaluate(content), content.ActiveFill, null)
        );
    }

    [Fact]
    public void An_update_is_retried_while_its_only_target_deletes_an_earlier_copy()
    {
        Complete();
        KeepOnline(Location, Stale);
        Assert.IsType<Unknown>(_eos.Do(h => new OpenUpdate(h, _path)));

        var info = Info();
        _eos.Tell(new FstProtocol.ReplicaDropped(info.Parent, _eos.Head().Op, Stale, [info.File.Id]));

        Assert.Equal([Location, Stale], Open().Locations.ToArray());
    }

    private void KeepOnline(params FsId[] filesystems)
    {
        _eos.Now += TimeSpan.FromHours(1);
        foreach (var fs in filesystems)
            _eos.AddFilesystem(fs.Value);
    }

    private void MoveTo(string path)
    {
        _eos.Must(h => new Rename(h, _path, path, true));
        _path = path;
    }

    private void Complete()
    {
        var info = Info();
        var query = new FstProtocol.WhoOwns(info.Parent, _eos.Head().Op, Target, [])
        {
            File = info.File.Id,
            CompletedFill = info.File.Content.ActiveFill!.Id,
        };
        Assert.Empty(Assert.IsType<FstProtocol.Owned>(_eos.Tell(query)).File!.Content.Fills);
    }

    private IFinal CheckStop()
    {
        var node = new NodeInfo(new("h1:1", 1), "node1", "1", Levels.Current) { DataAddress = "node1:8001" };
        return _eos.Do(new StopCheckOperation(node, _eos.Head(), _eos.Facts).RunAsync);
    }

    private List<FsId> Listing() =>
        [.. new[] { Target, Location, Stale }.Where(fs => _eos.FilesOn(fs).Contains(Info().File.Id))];

    private FileInformation Info() => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, _path)));

    private Redirect Open() => Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, _path)));
}
