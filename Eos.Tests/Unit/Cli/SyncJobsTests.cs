using Eos.Cli.Copying;
using Eos.Cli.Sync;

namespace Eos.Tests.Unit;

public class SyncJobsTests
{
    [Fact]
    public async Task A_folder_waits_for_the_object_of_its_name_and_other_folders_do_not()
    {
        using var jobs = new SyncJobs(8);
        var otherStarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        List<SyncPair> pairs =
        [
            Pair("x", LocalKind.Directory),
            Pair("x", LocalKind.File),
            Pair("y", LocalKind.Directory),
        ];
        var isObjectDone = false;

        await jobs.RunAllAsync(pairs, RunAsync, default);

        async Task RunAsync(SyncPair pair)
        {
            if (pair.Name == "y")
                otherStarted.SetResult();
            else if (pair.Entry!.IsDirectory)
                Assert.True(isObjectDone);
            else
            {
                await otherStarted.Task;
                isObjectDone = true;
            }
        }
    }

    private static SyncPair Pair(string name, LocalKind kind) =>
        new(null!, null!, new(name, kind, 0, default, 0, default), null, null, name);
}
