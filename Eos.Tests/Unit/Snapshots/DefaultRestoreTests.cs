using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

public sealed class DefaultRestoreTests
{
    private const string Top = $"{Homes}/ann/top";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;
    private readonly RestoreInMemory _restore;

    public DefaultRestoreTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        _restore = new(_tree);
        Eos.HasRoster = false;
        _lab.Mkdir(Ann, Top);
        _lab.Mkdir(Ann, $"{Top}/d");
        foreach (var name in (string[])["changed", "d/f", "same"])
            _lab.Put(Ann, $"{Top}/{name}");
        Eos.Must(head => new ChangeAttributes(head, $"{Top}/d/f", NoOptions.Add("user.color", "red"), "", false), Ann);
        _tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(2);
        _lab.Remove(Ann, $"{Top}/d");
        Eos.Put($"{Top}/changed", Ann, size: 7);
        _lab.Put(Ann, $"{Top}/newer");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public async Task A_changed_file_needs_force_and_a_repeated_run_skips_what_is_done()
    {
        var output = await _restore.ForceAsync(Ann, Top, overwrites: false);
        Assert.Contains($"error: {Top}/changed: has changed since; use --force to replace it, or --keep-both", output);
        Assert.Contains($"Exists: {Top}: 2 entries restored, 2 unchanged, 1 failed", output);

        Assert.Contains("1 entries restored, 4 unchanged", await _restore.ForceAsync(Ann, Top));
        Assert.Contains("0 entries restored, 5 unchanged", await _restore.ForceAsync(Ann, Top));
        Assert.Equal(["changed", "d", "newer", "same"], Eos.Ls(Top));
    }

    [Fact]
    public async Task Root_restores_attributes_with_a_login_but_nothing_with_a_token()
    {
        _lab.Run(Root, "space config default space.token.generation=1");
        var command = $"token  --path=/eos/dev/ --tree --owner=root --permission=rwx --expires={Eos.Now.Seconds + 100}";
        var token = _lab.Run(Root, command).Lines[0];
        _restore.Rewrite = request =>
            request switch
            {
                Administer step => step with { Head = WithToken(step.Head) },
                OpenWrite open => open with { Head = WithToken(open.Head) },
                _ => request,
            };

        Assert.Contains("a token whose path has no .snap", await _restore.ForceAsync(Root, $"{Top}/d"));
        Assert.DoesNotContain("d", Eos.Ls(Top));

        _restore.Rewrite = request => request;
        Assert.Contains("2 entries restored", await _restore.ForceAsync(Root, $"{Top}/d"));
        Assert.Equal("red", RecordOf("d/f").Attributes["user.color"]);

        Head WithToken(Head head) => head with { Claim = head.Claim with { Token = token } };
    }

    private FileRecord RecordOf(string name) =>
        Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, $"{Top}/{name}"))).File;
}
