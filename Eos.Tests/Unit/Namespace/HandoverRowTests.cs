using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>
/// Tests that a file being moved to the recycle bin or to its versions stays in the index that a drain uses.
/// </summary>
public sealed class HandoverRowTests
{
    private const string D = "/eos/dev/d";
    private static readonly FsId Disk = new(1);

    private readonly NamespaceInMemory _eos = new();
    private readonly FileInformation _file;

    public HandoverRowTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, null));
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle"), "", false));
        _eos.Put($"{D}/f");
        _file = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, $"{D}/f")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_being_handed_over_keeps_its_index_rows_during_a_drain(bool becomesVersion)
    {
        _eos.LosesCommands = true;
        if (becomesVersion)
            _eos.Put($"{D}/f", versions: 1);
        else
            _eos.Must(h => new RemoveFile(h, $"{D}/f"));
        var item = new SourceItem(_file.File.Id, _file.Parent, null);
        _eos.Do(new GhostJob(item, Disk, new JobStart(_eos.Head(), _eos.Facts, JobOptions.OfCommand)).RunAsync);
        Assert.Contains(_file.File.Id, _eos.FilesOn(Disk));
        Assert.Equal(_file.Parent, _eos.FindOwner(_file.File.Id));

        _eos.LosesCommands = false;
        _eos.Heal();

        Assert.Contains(_file.File.Id, _eos.FilesOn(Disk));
        Assert.NotEqual(_file.Parent, _eos.FindOwner(_file.File.Id));
        _eos.MustBeOneTree();
    }

    [Fact]
    public void A_file_that_is_restored_before_its_handover_is_confirmed_keeps_its_index_rows()
    {
        _eos.LosesCommands = true;
        _eos.Must(h => new RemoveFile(h, $"{D}/f"));
        var order = Assert.Single(HandoverRules.Repeat(_eos.State(_file.Parent)).Effects);
        _eos.Tell(Assert.IsType<Effect.SendCommand>(order).Command);
        var key = new RecycleKey(_file.File.Id.Value, IsTree: false);
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, "recycle", "restore", [$"{key}"], NoOptions)));

        _eos.LosesCommands = false;
        _eos.Heal();

        Assert.Equal([_file.File.Id], _eos.FilesOn(Disk));
        _eos.MustBeOneTree();
    }
}
