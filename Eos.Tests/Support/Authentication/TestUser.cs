using System.Net;
using Eos.Host.Http;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>
/// The ordinary user as whom <see cref="HttpFiles"/>, <see cref="DavClient"/> and XRootD's programs log in. It has
/// a key for HTTP and an <c>sss</c> key for <c>root://</c>.
/// </summary>
internal static class TestUser
{
    /// <summary>The uid, which is also the gid.</summary>
    public const uint Uid = 4242;

    public const string Key = "of-the-test-user";

    /// <summary>The HTTP header that logs the user in.</summary>
    public const string Header = $"{HttpCaller.FrontEndHeader}: {Key}";

    /// <summary>The variable by which XRootD's programs find their key. <see cref="Child"/> sets it.</summary>
    public const string SssVariable = "XrdSecSSSKT";

    /// <summary>The user in the <c>sss</c> key, who must be an account of the system.</summary>
    private const string SssName = "games";

    private static readonly Lazy<string> Keytab = new(WriteKeytab);

    public static SssClient SssKey { get; } = new(42, new string('e', 64));

    public static string SssKeytab => Keytab.Value;

    /// <summary>The arguments with which a node accepts the <c>sss</c> key.</summary>
    public static string[] NodeArguments => ["--set", $"eos.root.authentication.sss-keytab={SssKeytab}"];

    /// <summary>Adds the user, lets all users write in <c>/eos/dev</c>, and waits until the gateways know it.</summary>
    public static async Task AddAsync(Func<string[], Task<Outcome>> cli, IEnumerable<EosProcess> gateways)
    {
        string[] commands =
        [
            "chmod 2777 /eos/dev",
            $"vid set map -sss {SssName} vuid:{Uid} vgid:{Uid}",
            $"vid set map -https key:{Key} vuid:{Uid} vgid:{Uid}",
        ];
        foreach (var command in commands)
            (await cli(command.Split(' '))).MustBe(Errno.None, "");

        using var http = LogIn(OwnHttp.Client());
        foreach (var node in gateways)
            await Eventually.Is(
                async () => (await http.GetAsync($"http://{node.Status.Http}/eos/dev/")).StatusCode,
                status => status == HttpStatusCode.OK,
                $"{node.Name} knows the test user"
            );
    }

    /// <summary>Makes a client send the user's key with every request.</summary>
    public static HttpClient LogIn(HttpClient client)
    {
        client.DefaultRequestHeaders.Add(HttpCaller.FrontEndHeader, Key);
        return client;
    }

    private static string WriteKeytab()
    {
        var folder = new TemporaryFolder();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Dispose();
        SssClient.WriteKeytab(folder.Of("sss"), SssKey.Line("eos", SssName));
        return folder.Of("sss");
    }
}
