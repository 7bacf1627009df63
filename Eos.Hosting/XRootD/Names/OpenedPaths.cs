using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.XRootD;

/// <summary>
/// Remembers the query keys with which a client opened paths on a data port. After a copy, the XRootD library requests
/// the checksum of the bare path and adds no keys when that request is redirected. It does send a redirect's login
/// token with its next login, so the token carries the keys to the namespace port.
/// </summary>
internal sealed class OpenedPaths
{
    private const string LoginKey = "mgm.keys";
    private const int MaxPaths = 256;
    private const int MaxLength = 8 << 10;

    /// <summary>The query keys that identify the caller and the file.</summary>
    private static readonly string[] Keys =
    [
        "authz",
        "eos.ruid",
        "eos.rgid",
        "eos.lfn",
        "eos.prefix",
        RootPath.EncodedKey,
    ];

    /// <summary>The query keys by path, oldest first.</summary>
    private readonly OrderedDictionary<string, string> _keysByPath = [];

    /// <summary>Returns the keys from a login token as a query string, which is empty if there are none.</summary>
    public static string KeysOfLogin(IReadOnlyDictionary<string, string> login) =>
        KeysOf(RootPath.ParseQuery(Uri.UnescapeDataString(login.GetValueOrDefault(LoginKey, ""))));

    public void Add(Request open)
    {
        var keys = KeysOf(RootPath.Parse(open.Text).Query);
        lock (_keysByPath)
        {
            _keysByPath.Remove(BarePath(open));
            if (keys.Length is 0 or > MaxLength)
                return;
            if (_keysByPath.Count == MaxPaths)
                _keysByPath.RemoveAt(0);
            _keysByPath.Add(BarePath(open), keys);
        }
    }

    /// <summary>Redirects a request to the namespace port.</summary>
    public Reply Redirect(Request request, string host, int port)
    {
        if (FindKeys(request) is not { } keys)
            return Reply.Redirect(RootHost.Format(host), port);

        // The XRootD library keeps one connection per user name and logs in only on a new connection.
        var user = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(keys)), 0, 8);
        return Reply.Redirect(
            $"{user}@{RootHost.Format(host)}",
            port,
            $"mgm.login=1?{LoginKey}={Uri.EscapeDataString(keys)}"
        );
    }

    /// <summary>Returns the saved keys for a checksum query, or null for other requests or if there are none.</summary>
    public string? FindKeys(Request request)
    {
        if (request.Code != RequestCode.Query || (QueryType)request.UInt16(4) != QueryType.Checksum)
            return null;
        lock (_keysByPath)
            return _keysByPath.GetValueOrDefault(BarePath(request));
    }

    private static string KeysOf(IReadOnlyDictionary<string, string> query) =>
        string.Join('&', Keys.Where(query.ContainsKey).Select(key => $"{key}={query[key]}"));

    private static string BarePath(Request request) => request.Text.Split('?')[0];
}
