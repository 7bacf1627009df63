using System.Globalization;
using Eos.Cli.Commands;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli;

/// <summary>The names of the users and teams that the instance stores. They are requested once, on first use.</summary>
internal sealed class AccountNames(Session session)
{
    /// <summary>The highest reserved id. Ids up to that of the user <c>nobody</c> never belong to an account.</summary>
    private const uint LastReserved = 99;

    private readonly Lazy<IReadOnlyList<AdminRecord>> _records = new(() => Request(session));

    private readonly Dictionary<string, ILookup<string, AdminRecord>> _indexes = [];

    /// <summary>Whether account names override local names, because a remote machine's ids are unrelated.</summary>
    public bool TakePrecedence => session.Options.Login is not null;

    public string? User(uint uid) => uid > LastReserved ? Find("uid", $"{uid}")?.ValueOf("name") : null;

    public string? Group(uint gid) => gid > LastReserved ? Find("gid", $"{gid}")?.ValueOf("group") : null;

    public uint? Uid(string name) => ParseId(Find("name", name), "uid");

    public uint? Gid(string name) => ParseId(Find("group", name), "gid");

    private static uint? ParseId(AdminRecord? record, string key) =>
        uint.TryParse(record?.ValueOf(key), CultureInfo.InvariantCulture, out var id) ? id : null;

    private static IReadOnlyList<AdminRecord> Request(Session session)
    {
        try
        {
            return session.Client.AdministerAsync("user", "names", []).GetAwaiter().GetResult().Records;
        }
        catch (EosException refusal) when (refusal.Why != Errno.NoNetwork)
        {
            return []; // The caller is anonymous, or the server is an older release.
        }
    }

    private AdminRecord? Find(string key, string value)
    {
        lock (_indexes)
        {
            if (!_indexes.TryGetValue(key, out var index))
                _indexes[key] = index = _records.Value.ToLookup(record => record.ValueOf(key));
            return value.Length > 0 ? index[value].FirstOrDefault() : null;
        }
    }
}
