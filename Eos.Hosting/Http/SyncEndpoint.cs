using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Serves what Nextcloud's desktop client needs besides WebDAV: the server's status and capabilities, the login in a
/// browser, and the user's name.
/// </summary>
internal sealed class SyncEndpoint(
    Func<EosClient> node,
    CallerResolver callers,
    HttpLogins logins,
    SyncLogins syncLogins,
    NamespacePorts ports,
    OwnerNames names
)
{
    /// <summary>The version of Nextcloud whose protocol is served. The client warns about old ones.</summary>
    private const string ProtocolVersion = "31.0.0";

    private const string LoginPath = "/index.php/login/v2",
        PollPath = $"{LoginPath}/poll";

    private const int MaxFormBytes = 4096;

    /// <summary>The paths that this endpoint handles. Avatars are among them only to get a cheap 404.</summary>
    private static readonly string[] Prefixes =
    [
        "/status.php",
        "/index.php",
        "/ocs/v1.php",
        "/ocs/v2.php",
        "/remote.php/dav/avatars",
    ];

    private EosClient Root => CallerResolver.RootClient(node(), "sync");

    public static bool Serves(string path) => Array.Exists(Prefixes, prefix => NamespaceCall.IsWithin(path, prefix));

    public async Task RunAsync(HttpContext http, string path)
    {
        http.Response.Headers.CacheControl = "no-store";
        try
        {
            if (await DispatchAsync(http, path) is { } answer)
                await http.Response.WriteAsJsonAsync(answer, http.RequestAborted);
            else
                http.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (EosException refusal)
        {
            var challenges = logins.ChallengesFor(http, refusal, isDav: true);
            HttpFailure.AddHeader(http, "WWW-Authenticate", challenges);
            var status = challenges.Length > 0 ? StatusCodes.Status401Unauthorized : default(int?);
            await HttpFailure.WriteErrorAsync(http, refusal.Why, HttpLogins.Explain(http.Request, refusal), status);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // The client has disconnected.
        }
    }

    private static JsonObject Status() =>
        new()
        {
            ["installed"] = true,
            ["maintenance"] = false,
            ["needsDbUpgrade"] = false,
            ["productname"] = "Eos",
            ["version"] = $"{ProtocolVersion}.0",
            ["versionstring"] = ProtocolVersion,
        };

    /// <summary>With <c>dav.chunking</c>, the client sends large files as <see cref="NextcloudUploads"/>.</summary>
    private static object Capabilities() =>
        new
        {
            Capabilities = new
            {
                Core = new JsonObject { ["webdav-root"] = "remote.php/webdav" },
                Checksums = new
                {
                    SupportedTypes = SyncProperties.ChecksumNames.Values,
                    PreferredUploadType = SyncProperties.ChecksumNames[ChecksumType.Adler32],
                },
                Dav = new { Chunking = "1.0" },
                Files = new { Bigfilechunking = true },
                Files_sharing = new { Api_enabled = false },
                UploadConflictFiles = true,
            },
        };

    /// <summary>Wraps data as the OCS API does. Its two versions have different codes for success.</summary>
    private static object Envelope(string path, object data)
    {
        var code = path.StartsWith("/ocs/v1", StringComparison.Ordinal) ? 100 : 200;
        return new
        {
            Ocs = new
            {
                Meta = new
                {
                    Status = "ok",
                    Statuscode = code,
                    Message = "OK",
                },
                Data = data,
            },
        };
    }

    private static string OriginOf(HttpRequest request) => $"{request.Scheme}://{request.Host}";

    private static void RequireTls(HttpRequest request)
    {
        if (!request.IsHttps)
            throw new EosException(Errno.AccessDenied, "a sync client must log in over TLS: use https");
    }

    /// <returns>The JSON response, or null for an empty one.</returns>
    private async Task<object?> DispatchAsync(HttpContext http, string path) =>
        (http.Request.Method, path.Replace("/ocs/v1.php", "/ocs/v2.php", StringComparison.Ordinal)) switch
        {
            ("GET", "/status.php") => Status(),
            ("GET", "/index.php/204") => null,
            ("POST", LoginPath) => StartLogin(http),
            ("POST", PollPath) => await PollAsync(http),
            ("GET", "/ocs/v2.php/cloud/capabilities") => Envelope(path, Capabilities()),
            ("GET", "/ocs/v2.php/cloud/user") => Envelope(path, await DescribeUserAsync(http)),
            ("DELETE", "/ocs/v2.php/core/apppassword") => Envelope(path, await RemovePasswordAsync(http)),
            _ => throw new EosException(Errno.NoEntry, $"Eos does not serve {http.Request.Method} {path}"),
        };

    private object StartLogin(HttpContext http)
    {
        RequireTls(http.Request);
        var (request, token) = syncLogins.Start(http);
        return new
        {
            Poll = new { Token = token, Endpoint = OriginOf(http.Request) + PollPath },
            Login = $"{ConsoleOriginOf(http)}{ConsoleEndpoint.Path}/#device?request={request}",
        };
    }

    /// <summary>An identity provider knows the console only at its usual port. A proxy hides that port.</summary>
    private string ConsoleOriginOf(HttpContext http) =>
        http.Request.Host.Port == http.Connection.LocalPort && ports.Secure is { } console
            ? $"https://{new HostString(http.Request.Host.Host, console.Number)}"
            : OriginOf(http.Request);

    /// <summary>Responds with 404 until a user has granted the request.</summary>
    private async Task<object> PollAsync(HttpContext http)
    {
        RequireTls(http.Request);
        if (http.Request is not { HasFormContentType: true, ContentLength: <= MaxFormBytes })
            throw new EosException(Errno.Invalid, "the body must be a form with the token of the login");

        var cancel = http.RequestAborted;
        using var body = new StreamReader(http.Request.Body);
        var form = Microsoft.AspNetCore.WebUtilities.QueryHelpers.ParseQuery(await body.ReadToEndAsync(cancel));
        var password = syncLogins.OpenToken(form.GetValueOrDefault("token").ToString());
        var id = NoOptions.Add("id", Passwords.IdOf(password));
        if ((await Root.AdministerAsync("password", "ls", [], id, cancel)).Records is not [var granted])
            throw new EosException(Errno.NoEntry, "nobody has granted this login yet");

        return new
        {
            Server = OriginOf(http.Request),
            LoginName = granted["user"],
            AppPassword = password,
        };
    }

    private async Task<uint> AuthenticateAsync(HttpContext http, CallerCredentials credentials)
    {
        var uid = await NamespaceCall.UidAsync(callers.ClientFor(node(), credentials), http.RequestAborted);
        return uid == VirtualIdentity.NobodyId ? throw new EosException(Errno.AccessDenied, "log in first") : uid;
    }

    private async Task<object> DescribeUserAsync(HttpContext http)
    {
        var uid = await AuthenticateAsync(http, await logins.ReadAsync(http));
        var users = await names.ReadAsync();
        return new JsonObject { ["id"] = users.User(uid), ["display-name"] = users.DisplayName(uid) };
    }

    /// <summary>Removes the password of the request, as the client asks when its user removes the account.</summary>
    private async Task<object> RemovePasswordAsync(HttpContext http)
    {
        var credentials = await logins.ReadAsync(http);
        await AuthenticateAsync(http, credentials);
        if (credentials.Login.Split(':', 2) is not [_, var password])
            throw new EosException(Errno.NotPermitted, "the request has no password to remove");

        await Root.AdministerAsync("password", "rm", [Passwords.IdOf(password)], cancel: http.RequestAborted);
        return new JsonObject();
    }
}
