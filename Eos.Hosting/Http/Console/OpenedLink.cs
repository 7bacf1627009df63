using System.Globalization;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>A valid link of a share, for one request.</summary>
/// <param name="share">The share's record.</param>
internal sealed class OpenedLink(HttpContext http, ConsoleDependencies dependencies, string code, AdminRecord share)
{
    private const string App = "link";

    public string Code => code;

    public string Id => share["id"]!;

    /// <summary>The real path of the shared entry.</summary>
    public string Path => share["path"]!;

    public string Name => Path.TrimEnd('/').Split('/')[^1];

    public string Owner => share["owner"]!;

    public DateTimeOffset Expires => DateTimeOffset.FromUnixTimeSeconds((long)NumberOf(share["expires"]));

    /// <summary>The credential for the gateway. If the link has a password, no response may contain it.</summary>
    public string Token => share["token"]!;

    /// <summary>The hash of the password, or empty if there is none.</summary>
    public string PasswordHash => share["hash"]!;

    public ulong UploadLimit => NumberOf(share["limit"]);

    public bool IsUpload => UploadLimit > 0;

    public static async Task<OpenedLink> OpenAsync(HttpContext http, ConsoleDependencies dependencies, string code) =>
        new(http, dependencies, code, await ResolveAsync(http, dependencies, [new("code", code)]));

    /// <summary>Returns an unused path for a file, the token that creates it, and the link's remaining bytes.</summary>
    /// <param name="names">The folders that the sender has put the file in, and then its name.</param>
    public async Task<(string Path, string Token, ulong Left, ulong NewFolders)> PlanUploadAsync(string[] names)
    {
        var folder = string.Join('/', names[..^1]);
        var plan = await ResolveAsync(
            http,
            dependencies,
            [new("code", code), new("name", names[^1]), new("folder", folder)]
        );
        return (plan["path"]!, plan["token"]!, NumberOf(plan["left"]), NumberOf(plan["folders"]));
    }

    /// <summary>Checks whether the shared directory can be read without an account.</summary>
    public async Task<bool> IsPublicAsync()
    {
        var root = CallerResolver.RootClient(dependencies.Node(), App);
        var report = await root.AdministerAsync(
            "permissions",
            "who",
            [Path],
            [new("summary", "")],
            http.RequestAborted
        );
        return report.Lines is ["public"];
    }

    public EosClient ClientFor(string token)
    {
        var host = CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);
        var anonymous = new CallerCredentials(http.Request.Scheme, host, ClientIdentity.Nobody);
        return dependencies.Callers.ClientFor(dependencies.Node(), anonymous with { Token = token, App = App });
    }

    private static ulong NumberOf(string? text) => ulong.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private static async Task<AdminRecord> ResolveAsync(
        HttpContext http,
        ConsoleDependencies dependencies,
        KeyValuePair<string, string>[] options
    )
    {
        var root = CallerResolver.RootClient(dependencies.Node(), App);
        return (await root.AdministerAsync("share", "link", [], options, http.RequestAborted)).Records[0];
    }
}
