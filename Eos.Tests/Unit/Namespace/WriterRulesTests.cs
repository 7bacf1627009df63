using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that an open update blocks services on its own file, but not on a replacement file.</summary>
public sealed class WriterRulesTests
{
    private static readonly DirectoryId Id = DirectoryModel.Id;

    private readonly DirectoryModel _directory = DirectoryModel.Begun();

    private FileRecord File => Assert.IsType<FileEntry>(_directory.State.Entries.Find("f")).File;

    [Theory]
    [InlineData("conversion")]
    [InlineData("eviction")]
    [InlineData("removal")]
    public void An_open_update_blocks_services_until_a_rename_replaces_its_file(string service)
    {
        PutOnTape("f", 1);
        PutOnTape("g", 2);
        var update = DirectoryModel.Plan(1) with { Replaces = File.Id, Updates = File.Open };
        _directory.Ask<FileOpened>(new OpenFile(Id, _directory.Call(), "f", Overwrite: true, update));
        Assert.Equal(Errno.Busy, _directory.Ask<Refused>(CommandOf(service)).Why);

        _directory.Ask<Done>(new Rename(Id, _directory.Call(), "g", "f", true));

        Assert.Single(_directory.State.Opens);
        Assert.True(_directory.Tell(CommandOf(service)).Reply is Done or FileOpened);
    }

    private void PutOnTape(string name, ulong number)
    {
        _directory.Put(name, number);
        var file = Assert.IsType<FileEntry>(_directory.State.Entries.Find(name)).File;
        _directory.Ask<Done>(
            new ChangeTape(Id, _directory.Call(), name, file.Id, TapeStep.Archived, TapeCopy.VersionOf(file))
        );
    }

    private IForDirectory CommandOf(string service) =>
        service switch
        {
            "conversion" => new OpenConversion(
                Id,
                _directory.Call(),
                "f",
                DirectoryModel.Striped(File.Id.Value) with
                {
                    Converts = File.Open,
                }
            ),
            "eviction" => new ChangeTape(Id, _directory.Call(), "f", File.Id, TapeStep.EvictNow, ""),
            _ => new RemoveFile(Id, _directory.Call(), "f") { Unwritten = File.Open },
        };
}
