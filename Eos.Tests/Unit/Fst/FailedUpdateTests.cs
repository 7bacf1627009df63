using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests that a disk which has failed an update is left out of that file's next one.</summary>
public sealed class FailedUpdateTests
{
    [Fact]
    public void A_disk_reports_the_latest_failures_at_once_and_for_a_while()
    {
        var fs = FilesystemCase.Booted();
        for (var file = 1ul; file <= FailedUpdateRules.MaxFiles + 1; file++)
            fs.Only<FilesystemEffect.Report>(new FilesystemProtocol.UpdateFailed(new FileId(file)));

        var reported = FilesystemRules.Report(fs.State, fs.Facts, FstProtocol.FsLoad.Idle, 1, 1).FailedUpdates;

        Assert.Equal((FailedUpdateRules.MaxFiles, new FileId(2)), (reported.Length, reported[0]));
        Assert.Empty(FailedUpdateRules.Reported(fs.State, fs.Now + FailedUpdateRules.Lifetime));
    }

    [Theory]
    [InlineData(3, true, false)]
    [InlineData(3, false, true)]
    [InlineData(2, true, true)]
    public void The_disk_is_left_out_only_for_that_file_and_if_another_can_take_over(
        uint disks,
        bool isSameFile,
        bool isUsed
    )
    {
        const string path = "/eos/dev/d/f";
        var eos = new NamespaceInMemory();
        for (var number = 2u; number <= disks; number++)
            eos.AddFilesystem(number);
        var replicas = NoOptions.SetItem("sys.forced.layout", "replica").SetItem("sys.forced.nstripes", "2");
        eos.Must(h => new MakeDirectory(h, "/eos/dev/d", false, 0x1ff));
        eos.Must(h => new ChangeAttributes(h, "/eos/dev/d", replicas, "", false));
        eos.HasRoster = true;
        eos.Put(path);
        var file = Assert.IsType<FileInformation>(eos.Do(h => new Inform(h, path))).File;
        var sick = file.Content.Locations[0];
        var last = eos.View.Reported[sick].Report;
        var failed = isSameFile ? file.Id : new FileId(file.Id.Value + 1);
        eos.View = eos.View.Apply(last with { Sequence = last.Sequence + 100, FailedUpdates = [failed] }, eos.Now);

        var update = Assert.IsType<Redirect>(eos.Do(h => new OpenUpdate(h, path)));

        Assert.Equal((2, isUsed), (update.Locations.Length, update.Locations.Contains(sick)));
    }
}
