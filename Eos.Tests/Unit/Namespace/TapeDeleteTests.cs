using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>
/// Tests that the tape system gets one <c>delete</c> event per copy, when the file's last name is permanently removed.
/// </summary>
public sealed class TapeDeleteTests
{
    private const string A = "/eos/dev/archive",
        F = A + "/day1/f";

    private readonly NamespaceInMemory _eos = new();
    private readonly List<string> _deleteEvents = [];

    public TapeDeleteTests()
    {
        _eos.Instance.Set("global", "/config/eosdev/space/default#wfe", "on");
        _eos.Must(h => new MakeDirectory(h, A, false, null));
        Set(A, "sys.workflow.sync::delete.default", "proto");
        _eos.Must(h => new MakeDirectory(h, $"{A}/day1", false, null));
        _eos.Must(h => new MakeDirectory(h, $"{A}/day2", false, null));
        _eos.Running = job =>
        {
            _deleteEvents.Add($"{job.Event.Path} {job.ExpandPlaceholders("<eos::wfe::version>")}");
            return WorkflowOutcome.Done;
        };
    }

    [Fact]
    public void A_hard_linked_file_sends_a_delete_event_only_when_its_last_link_is_removed()
    {
        var version = Archive(F);
        foreach (var link in (string[])["day2/f", "day2/g"])
            _eos.Must(h => new MountProtocol.MakeHardLink(h, F, $"{A}/{link}"));

        RemoveTree($"{A}/day1");
        Assert.Empty(_deleteEvents);

        RemoveTree($"{A}/day2");
        Assert.Equal([$"{A}/day2/g {version}"], _deleteEvents);
    }

    [Theory]
    [InlineData(F)]
    [InlineData(A + "/day1")]
    public void A_recycled_file_sends_a_delete_event_when_it_is_purged(string removed)
    {
        var version = Archive(F);
        Set($"{A}/day1", RecycleBin.Key, "/eos/dev/proc/recycle");

        RemoveTree(removed);
        Assert.Empty(_deleteEvents);

        Administer("recycle", "purge");
        Assert.Equal([$"{F} {version}"], _deleteEvents);
    }

    [Fact]
    public void A_version_sends_a_delete_event_when_it_is_displaced_or_purged()
    {
        Set($"{A}/day1", "sys.versioning", "1");
        var first = Archive(F);
        var second = Archive(F);
        Assert.Empty(_deleteEvents);

        _eos.Put(F);
        Assert.Equal([$"{F} {first}"], _deleteEvents);

        Administer("file", "purge", F, "0");
        Assert.Equal([$"{F} {first}", $"{F} {second}"], _deleteEvents);
    }

    [Fact]
    public void A_replaced_file_sends_a_delete_event_but_a_renamed_one_does_not()
    {
        var overwritten = Archive(F);
        var renamedOver = Archive(F);
        var movedOver = Archive($"{A}/day1/near");
        Archive($"{A}/day2/far");

        _eos.Must(h => new Rename(h, $"{A}/day1/near", F, true));
        _eos.Must(h => new Rename(h, $"{A}/day2/far", F, true));

        Assert.Equal([$"{F} {overwritten}", $"{F} {renamedOver}", $"{F} {movedOver}"], _deleteEvents);
        _eos.MustBeOneTree();
    }

    [Fact]
    public void The_tape_copy_of_an_updated_file_is_kept_until_the_new_contents_are_archived()
    {
        var old = Archive(F);
        _eos.Commit(Assert.IsType<Redirect>(_eos.Do(h => new OpenUpdate(h, F))), 9);
        Assert.Empty(_deleteEvents);

        MarkArchived(F);

        Assert.Equal([$"{F} {old}"], _deleteEvents);
    }

    [Fact]
    public void A_rejected_removal_and_one_that_skips_workflows_send_no_delete_event()
    {
        Archive(F);
        _eos.Must(h => new MakeDirectory(h, $"{A}/day1/stored", false, null));
        _eos.Put($"{A}/day1/stored/other");
        _eos.RenameUnchecked($"{A}/day1/stored", ".sys.v#.f");
        Archive($"{A}/day2/f");

        Assert.Equal(Errno.NotEmpty, _eos.Refusal(h => new RemoveFile(h, F)));
        _eos.Must(h => new RemoveFile(h, $"{A}/day2/f") { SkipsWorkflows = true });

        Assert.Empty(_deleteEvents);
    }

    [Fact]
    public void A_lost_delete_event_is_resent_and_a_failed_one_is_queued_with_its_version()
    {
        var version = Archive(F);
        _eos.LosesNotices = true;
        _eos.Put(F);
        _eos.LosesNotices = false;
        _eos.Running = _ => WorkflowOutcome.Failed(Errno.InputOutput, "the tape system is down");

        _eos.Heal();

        var queue = $"{WorkflowNames.Root("dev")}/{WorkflowNames.DayOf(_eos.Now)}/q/default";
        var entry = Record($"{queue}/{Assert.Single(_eos.Ls(queue))}").Attributes;
        Assert.Equal((F, version), (entry[WorkflowNames.Path], entry[WorkflowNames.Version]));
    }

    private FileRecord Record(string path) => Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, path))).File;

    private string Archive(string path)
    {
        _eos.Put(path);
        return MarkArchived(path);
    }

    private string MarkArchived(string path)
    {
        var version = TapeCopy.VersionOf(Record(path));
        _eos.Must(h => new WorkflowProtocol.CauseEvent(h, path, "default", WorkflowNames.Archived, version));
        return version;
    }

    private void RemoveTree(string path) =>
        Assert.Equal(0ul, Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, path))).Faults);

    private void Administer(string noun, string verb, params string[] arguments) =>
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, noun, verb, [.. arguments], NoOptions)));

    private void Set(string path, string key, string value) =>
        _eos.Must(h => new ChangeAttributes(h, path, NoOptions.Add(key, value), "", false));
}
