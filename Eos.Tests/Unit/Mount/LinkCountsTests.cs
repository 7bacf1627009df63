using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

public sealed class LinkCountsTests
{
    [Fact]
    public void The_cost_of_a_batch_is_linear_in_its_hard_links()
    {
        _ = BytesToRemoveLinks(1);

        Assert.InRange(BytesToRemoveLinks(500), 0, 15 * BytesToRemoveLinks(50));
    }

    /// <summary>Removes one of two links to each of some files in one decision.</summary>
    private static long BytesToRemoveLinks(int files)
    {
        var eos = new NamespaceInMemory();
        for (var number = 0; number < files; number++)
        {
            eos.Put($"/eos/dev/a{number}");
            eos.Must(head => new MountProtocol.MakeHardLink(head, $"/eos/dev/a{number}", $"/eos/dev/b{number}"));
        }

        var directory = Assert.IsType<DirectoryInformation>(eos.Do(head => new Inform(head, "/eos/dev"))).Directory.Id;
        var state = eos.State(directory);
        var call = new DirectoryProtocol.Call(eos.Head().Op, 0, Caller.Root);
        var events = Enumerable
            .Range(0, files)
            .Select(
                DirectoryProtocol.ICommand (number) => new DirectoryProtocol.RemoveFile(directory, call, $"b{number}")
            )
            .SelectMany(removal => removal.Decide(state, new Facts(eos.Now, DirectoryModel.Settings)).Events);
        var batch = new Decision([.. events], null, []);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var counted = LinkCounts.Add(state, batch);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(files, counted.Events.OfType<HardLinkProtocol.NamesCounted>().Count());
        return bytes;
    }
}
