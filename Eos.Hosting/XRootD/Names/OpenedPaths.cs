using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.XRootD;

/// <summary>
/// The keys with which a client has opened paths at a data port. After a copy XRootD's library asks there for the
/// checksum of the bare path, and it adds no keys to a query that is redirected. It does put a redirect's login token
/// into its next login, so the keys travel to the port for names that way.
/// </summary>
internal sealed class OpenedPaths
{
    private const string LoginKey = "mgm.keys";
    private const int MaxPaths = 256;
    private const int MaxLength = 8 << 10;

    /// <summary>They say who asks, and which file is meant.</summary>
    private static readonly string[] Keys =
    [
        "authz",
        "eos.ruid",
        "eos.rgid",
        "eos.lfn",
        "eos.prefix",
        RootPath.EncodedKey,
    ];

    /// <summary>The latest at the end.</summary>
    private readonly OrderedDictionary<string, string> _keysByPath = [];

    /// <summary>The keys that a login has brought, as a query; empty: none.</summary>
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

    /// <summary>Sends a request to the port for names.</summary>
    public Reply Redirect(Request request, string host, int port)
    {
        if (FindKeys(request) is not { } keys)
            return Reply.Redirect(RootHost.Write(host), port);

        // The library keeps one connection for each user name, and logs in only on a new one.
        var user = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(keys)), 0, 8);
        return Reply.Redirect(
            $"{user}@{RootHost.Write(host)}",
            port,
            $"mgm.login=1?{LoginKey}={Uri.EscapeDataString(keys)}"
        );
    }

    /// <summary>Those of a query for a checksum; null: it is none, or its path was opened without keys.</summary>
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
