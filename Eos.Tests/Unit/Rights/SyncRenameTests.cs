using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>A laptop has renamed and changed a private file, so it deletes one file and uploads another.</summary>
public sealed class SyncRenameTests
{
    private const string Shared = $"{Homes}/ann/shared";

    private readonly LabInMemory _lab = new();

    public SyncRenameTests()
    {
        Eos.HasRoster = true;
        _lab.Mkdir(Ann, Shared);
        _lab.Run(Ann, $"share add {Shared} --with=bob --write");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Shared, "delete open commit")]
    [InlineData(Shared, "open delete commit")]
    [InlineData(Shared, "open commit delete")]
    [InlineData(Lab, "delete open commit")]
    [InlineData(Lab, "open delete commit")]
    [InlineData(Lab, "open commit delete")]
    public void The_upload_is_private_in_any_order_of_the_requests(string folder, string order)
    {
        _lab.Put(Ann, $"{folder}/old.txt", "600");
        var open = default(Redirect);

        foreach (var step in order.Split(' '))
        {
            if (step == "delete")
                Delete(Ann, $"{folder}/old.txt");
            else if (step == "open")
                open = Open(Ann, $"{folder}/new.TXT");
            else
                Eos.Commit(open!, 3);
        }

        Eos.CrashDirectories();
        Assert.True(_lab.Reads(Ann, $"{folder}/new.TXT"));
        Assert.False(_lab.Reads(Bob, $"{folder}/new.TXT"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Another_extension_stays_private_even_if_the_deletion_is_only_announced(bool onlyAnnounces)
    {
        _lab.Put(Ann, $"{Shared}/old.txt", "600");
        Upload(Ann, $"{Shared}/old.md");

        var delete = new RemoveFile(HeadOf(Ann), $"{Shared}/old.txt") { OnlyAnnounces = onlyAnnounces };
        Assert.IsType<Done>(Eos.Do(delete));
        Upload(Ann, $"{Shared}/old");

        Assert.Equal(onlyAnnounces, Eos.Ls(Shared).Contains("old.txt"));
        Assert.All(["old.md", "old"], name => Assert.True(_lab.Reads(Ann, $"{Shared}/{name}"), name));
        Assert.All(["old.md", "old"], name => Assert.False(_lab.Reads(Bob, $"{Shared}/{name}"), name));
    }

    [Theory]
    [InlineData(Shared)]
    [InlineData(Lab)]
    public void Files_of_other_types_users_and_times_stay_open(string folder)
    {
        _lab.Put(Ann, $"{folder}/old.txt", "600");
        Upload(Ann, $"{folder}/early.txt");
        PassWindow();
        Upload(Ann, $"{folder}/before.pdf");
        Upload(Bob, $"{folder}/bob-before.txt");

        Delete(Ann, $"{folder}/old.txt");
        Upload(Ann, $"{folder}/after.pdf");
        Upload(Bob, $"{folder}/bob-after.txt");
        Upload(Ann, $"{folder}/early.txt");
        Assert.IsType<Done>(Eos.Do(new Rename(HeadOf(Ann), $"{folder}/before.pdf", $"{folder}/renamed.txt", false)));
        PassWindow();
        Upload(Ann, $"{folder}/late.txt");

        var names = Eos.Ls(folder);
        Assert.Equal(6, names.Count);
        Assert.All(names, name => Assert.True(_lab.Reads(Ann, $"{folder}/{name}"), name));
        Assert.All(names, name => Assert.True(_lab.Reads(Bob, $"{folder}/{name}"), name));
    }

    [Fact]
    public void The_deletion_of_an_open_file_or_by_another_client_closes_nothing()
    {
        _lab.Put(Ann, $"{Shared}/private.txt", "600");
        Upload(Ann, $"{Shared}/open.txt");
        Upload(Ann, $"{Shared}/before.txt");

        Delete(Ann, $"{Shared}/open.txt");
        Eos.Must(head => new RemoveFile(head, $"{Shared}/private.txt"), Ann);
        Upload(Ann, $"{Shared}/after.txt");

        Assert.All(["before.txt", "after.txt"], name => Assert.True(_lab.Reads(Bob, $"{Shared}/{name}"), name));
    }

    private void PassWindow()
    {
        Eos.Now += SyncRenames.Window + TimeSpan.FromSeconds(1);
        Eos.AddFilesystem(1);
    }

    private Head HeadOf(uint uid)
    {
        var head = Eos.Head(uid);
        return head with { Claim = head.Claim with { IsSyncClient = true, HasNoModes = true } };
    }

    private void Delete(uint uid, string path) => Assert.IsType<Done>(Eos.Do(new RemoveFile(HeadOf(uid), path)));

    private Redirect Open(uint uid, string path) =>
        Assert.IsType<Redirect>(Eos.Do(new OpenWrite(HeadOf(uid), path, 3, true, null)));

    private void Upload(uint uid, string path) => Eos.Commit(Open(uid, path), 3);
}
