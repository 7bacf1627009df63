using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests how a directory handles missing stripes and layout conversions.</summary>
public class ConversionTests
{
    private readonly DirectoryModel _directory = DirectoryModel.Begun();

    private FileRecord File => Assert.IsType<FileEntry>(_directory.State.Entries.Find("f")).File;

    private ImmutableArray<KvRow> Incomplete =>
        _directory.Rows.Scan(NamespaceIndex.Incomplete, default, default, 10).Rows;

    private OpenConversion Conversion() =>
        new(
            DirectoryModel.Id,
            _directory.Call(),
            "f",
            DirectoryModel.Striped(File.Id.Value) with
            {
                Converts = File.Open,
            }
        );

    [Fact]
    public void A_file_with_missing_stripes_is_listed_as_incomplete_until_all_are_attached()
    {
        var open = _directory
            .Ask<FileOpened>(new OpenFile(DirectoryModel.Id, _directory.Call(), "f", true, DirectoryModel.Striped(10)))
            .Open;
        var commit = _directory.CommitOf(open);
        Assert.Equal(
            Errno.Invalid,
            _directory.Ask<FstProtocol.CommitRefused>(commit with { Locations = [new FsId(1)] }).Why
        );
        _directory.Ask<FstProtocol.Committed>(commit);
        Assert.Single(Incomplete);
        Assert.Equal([new FsId(3)], _directory.State.UnlinkedOf(File.Id).ToArray());

        _directory.Ask<FstProtocol.Committed>(Attachment(4));
        Assert.Empty(Incomplete);
        Assert.Equal(Errno.Exists, _directory.Ask<FstProtocol.CommitRefused>(Attachment(5)).Why);
    }

    [Fact]
    public void A_conversion_onto_an_unlinked_replica_is_rejected_and_the_deletion_is_resent()
    {
        var open = _directory
            .Ask<FileOpened>(new OpenFile(DirectoryModel.Id, _directory.Call(), "f", true, DirectoryModel.Striped(10)))
            .Open;
        _directory.Ask<FstProtocol.Committed>(_directory.CommitOf(open));

        var refused = _directory.Tell(Conversion());

        Assert.Equal(Errno.Busy, Assert.IsType<Refused>(refused.Reply).Why);
        var order = Assert.IsType<Effect.DeleteReplicas>(Assert.Single(refused.Effects)).Order;
        Assert.Equal((new FsId(3), File.Id), (order.Fs, order.Files.Single()));
    }

    [Fact]
    public void Committing_a_conversion_switches_the_layout_and_locations_atomically()
    {
        _directory.Put("f", 10);
        var before = File;
        var given = _directory.Ask<FileOpened>(Conversion()).Open;
        var open = _directory.Ask<FileOpened>(Conversion()).Open;
        Assert.Equal((before.Open, before.Content.Layout), (File.Open, File.Content.Layout));
        Assert.Equal(Errno.Busy, _directory.Ask<FstProtocol.CommitRefused>(_directory.CommitOf(given)).Why);

        var lacking = _directory.CommitOf(open) with { Locations = open.Plan.Locations[..^1] };
        Assert.Equal(Errno.Busy, _directory.Ask<FstProtocol.CommitRefused>(lacking).Why);

        _directory.Ask<FstProtocol.Committed>(_directory.CommitOf(open) with { Locations = open.Plan.Locations });
        Assert.Equal((before.Id, before.Times, open.Id), (File.Id, File.Times, File.Open));
        Assert.Equal((open.Plan.Layout, 3), (File.Content.Layout, File.Content.Locations.Length));
    }

    [Fact]
    public void A_concurrent_write_takes_precedence_over_a_conversion()
    {
        _directory.Put("f", 10);
        var open = _directory.Ask<FileOpened>(Conversion()).Open;
        _directory.Put("f", 11);
        Assert.Equal(Errno.Busy, _directory.Ask<FstProtocol.CommitRefused>(_directory.CommitOf(open)).Why);
        Assert.Equal(new FileId(11), File.Id);

        var upload = _directory.Open("f", 12);
        Assert.Equal(Errno.Busy, _directory.Ask<Refused>(Conversion()).Why);
        _directory.Ask<FstProtocol.Committed>(_directory.CommitOf(upload));
    }

    [Fact]
    public void An_abandoned_conversion_discards_its_data_and_keeps_the_original()
    {
        _directory.Put("f", 10);
        var open = _directory.Ask<FileOpened>(Conversion()).Open;
        Assert.Equal(FstProtocol.Ownership.Wait, Judge(open.Id));
        _directory.Tell(new FstProtocol.AbandonOpen(DirectoryModel.Id, _directory.Call().Op, open.Id, open.File));
        Assert.Equal(FstProtocol.Ownership.GivenUp, Judge(open.Id));
        Assert.Equal(FstProtocol.Ownership.Keep, Judge(File.Open));

        FstProtocol.Ownership Judge(OpenId of) =>
            _directory
                .Ask<FstProtocol.Owned>(
                    new FstProtocol.WhoOwns(
                        DirectoryModel.Id,
                        _directory.Call().Op,
                        new FsId(1),
                        [new FstProtocol.Held(new FileId(10), of) { IsUpdate = true }]
                    )
                )
                .Verdicts.Single();
    }

    private FstProtocol.AttachReplica Attachment(uint fs) =>
        new(
            DirectoryModel.Id,
            _directory.Call().Op,
            new FstProtocol.Held(File.Id, File.Open),
            new FsId(fs),
            File.Content.Size,
            File.Content.Checksum,
            "f",
            null
        );
}
