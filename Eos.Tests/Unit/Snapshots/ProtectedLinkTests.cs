using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests that no copy opens a file in a closed directory through another user's hard link.</summary>
public class ProtectedLinkTests
{
    private const string Home = $"{Homes}/ann",
        Top = $"{Home}/t",
        Secret = $"{Top}/z/f",
        BobsLink = $"{Top}/a/bob",
        AnnsLink = $"{Top}/a/owner";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public ProtectedLinkTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.HasRoster = false;
        _lab.Chmod(Home, "755");
        _lab.Mkdir(Ann, Top, "755");
        _lab.Mkdir(Ann, $"{Top}/a", "755");
        _lab.Mkdir(Ann, $"{Top}/z", "700");
        _lab.Put(Ann, Secret, "644");
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Secret, BobsLink) { Creator = $"{Bob}:{Bob}" });
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Top)]
    [InlineData($"{Top}/.snap/s")]
    public void Only_another_users_link_out_of_a_closed_directory_is_protected(string top)
    {
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Secret, AnnsLink), Ann);
        _lab.Put(Ann, $"{Top}/open", "644");
        Eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Top}/open", $"{Top}/a/open")
        {
            Creator = $"{Bob}:{Bob}",
        });
        _tree.Create("s");

        Assert.Equal((false, true), (_lab.Reads(Cem, BobsLink), _lab.Reads(Cem, AnnsLink)));
        Assert.Equal(["a/bob"], ((string[])["a/bob", "a/owner", "a/open", "open", "z/f"]).Where(IsProtected));

        bool IsProtected(string name) =>
            Assert
                .IsType<Status>(
                    Eos.Do(head => new Stat(head, $"{top}/{name}") { IsOfStored = true, ChecksLink = true })
                )
                .IsProtectedLink;
    }

    [Theory]
    [InlineData(Top)]
    [InlineData($"{Top}/.snap/s")]
    public async Task A_sync_skips_the_link(string source)
    {
        _tree.Create("s");

        var output = await SyncInMemory.RunAsync(_tree, Root, source, $"{Home}/copy");

        Assert.Contains("a/bob: skipped because it is a hard link", output, StringComparison.Ordinal);
        Assert.Empty(Eos.Ls($"{Home}/copy/a"));
        Assert.Contains("f", Eos.Ls($"{Home}/copy/z"));
    }

    [Fact]
    public void A_copy_on_the_server_is_private()
    {
        var options = NoOptions.Add(CopyOptions.Source, BobsLink);
        var opened = Eos.Do(head => new OpenWrite(head, $"{Top}/a/copy", 3, true, null) { Options = options });
        Eos.Commit(Assert.IsType<Redirect>(opened), 3);

        Assert.False(_lab.Reads(Cem, $"{Top}/a/copy"));
    }

    [Fact]
    public async Task An_exact_restore_keeps_the_home_and_the_creators()
    {
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Secret, AnnsLink), Ann);
        _tree.Create("s");
        RemoveAll(BobsLink, AnnsLink, Secret);

        Assert.Contains("success", await new RestoreInMemory(_tree).ExactAsync(Root, Top), StringComparison.Ordinal);

        Assert.Equal((false, true), (_lab.Reads(Cem, BobsLink), _lab.Reads(Cem, AnnsLink)));
        Assert.True(_lab.Reads(Ann, BobsLink));
    }

    [Theory]
    [InlineData(Root, $"{Top}/a")]
    [InlineData(Ann, Top)]
    public async Task An_exact_restore_skips_a_link_that_it_cannot_make_as_it_was(uint uid, string path)
    {
        _tree.Create("s");
        RemoveAll(BobsLink, Secret);

        var output = await new RestoreInMemory(_tree).ExactAsync(uid, path);

        Assert.Contains($"{BobsLink}: is skipped, because it was a hard link", output, StringComparison.Ordinal);
        Assert.Empty(Eos.Ls($"{Top}/a"));
    }

    private void RemoveAll(params string[] paths)
    {
        foreach (var path in paths)
            Eos.Must(head => new RemoveFile(head, path), Ann);
    }
}
