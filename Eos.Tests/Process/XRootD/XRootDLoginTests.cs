using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A node with <c>sss</c> keys for any user, for the system account <c>games</c> and for <c>zoe</c>.</summary>
public sealed class NodeWithKeys : IAsyncLifetime
{
    private static readonly SssClient ForAll = new(1, new string('a', 64)),
        ForGames = new(2, new string('b', 64)),
        ForZoe = new(3, new string('d', 64)),
        Other = new(1, new string('c', 64));

    internal TemporaryFolder Folder { get; } = new();

    internal EosProcess Node { get; } = new();

    public async Task InitializeAsync()
    {
        SssClient.WriteKeytab(Folder.Of("all"), ForAll.Line("eos", "anybody"));
        SssClient.WriteKeytab(Folder.Of("games"), ForGames.Line("eos", "games"));
        SssClient.WriteKeytab(Folder.Of("other"), Other.Line("eos", "anybody"));
        SssClient.WriteKeytab(Folder.Of("zoe"), ForZoe.Line("eos", "zoe"));
        var server = Folder.Of("server");
        string[] lines = [ForAll.Line("eos", "anybody"), ForGames.Line("eos", "games"), ForZoe.Line("eos", "zoe")];
        SssClient.WriteKeytab(server, string.Join('\n', lines));
        await Node.StartAsync("--set", $"eos.root.authentication.sss-keytab={server}");
    }

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        Folder.Dispose();
    }
}

/// <summary>Tests <c>sss</c> key logins over <c>root://</c> with the XRootD client tools.</summary>
public sealed class XRootDLoginTests(NodeWithKeys keys) : IClassFixture<NodeWithKeys>, IAsyncLifetime
{
    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => keys.Node.CliAsync("vid", "anonymous", "off");

    [XRootDFact]
    public async Task A_key_holder_is_mapped_to_the_user_of_the_key()
    {
        Assert.Equal("games", await UploadAsync("games"));
    }

    [XRootDFact]
    public async Task A_key_can_name_a_user_of_the_instance()
    {
        Assert.Equal(0, (await keys.Node.CliAsync("user", "add", "zoe")).Code);

        Assert.Equal($"{Eos.Identity.AccountTable.FirstId}", await UploadAsync("zoe"));
    }

    [XRootDFact]
    public async Task A_caller_with_a_wrong_key_no_key_or_no_name_is_anonymous()
    {
        await keys.Node.AllowAnonymousAsync();
        Assert.Equal("99", await UploadAsync("other"));
        Assert.Equal("99", await UploadAsync("none"));
        // xrdcp sends no user name when the key allows any user.
        Assert.Equal("99", await UploadAsync("all"));
    }

    private Task<string> UploadAsync(string keytab) =>
        XRootDTools.UploadAsync(keys.Node, keytab, ("XrdSecSSSKT", keys.Folder.Of(keytab)));
}
