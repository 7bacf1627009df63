using System.Globalization;
using Eos.Cli.Commands;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli;

/// <summary>
/// The names of the users and teams that the instance stores. They are requested one by one, until a command has needed
/// so many that the whole table is cheaper.
/// </summary>
internal sealed class AccountNames(Session session)
{
    /// <summary>The highest reserved id. Ids up to that of the user <c>nobody</c> never belong to an account.</summary>
    private const uint LastReserved = 99;

    private const int MaxSingleRequests = 16;

    /// <summary>The records by each of their fields. Null stands for a value that the instance does not know.</summary>
    private readonly Dictionary<(string Key, string Value), AdminRecord?> _known = [];

    private int _requests;
    private bool _isComplete;

    /// <summary>Whether account names override local names, because a remote machine's ids are unrelated.</summary>
    public bool TakePrecedence => session.Options.Login is not null;

    public string? User(uint uid) => uid > LastReserved ? Find("uid", $"{uid}")?.ValueOf("name") : null;

    public string? Group(uint gid) => gid > LastReserved ? Find("gid", $"{gid}")?.ValueOf("group") : null;

    public uint? Uid(string name) => ParseId(Find("name", name), "uid");

    public uint? Gid(string name) => ParseId(Find("group", name), "gid");

    private static uint? ParseId(AdminRecord? record, string key) =>
        uint.TryParse(record?.ValueOf(key), CultureInfo.InvariantCulture, out var id) ? id : null;

    private AdminRecord? Find(string key, string value)
    {
        lock (_known)
        {
            if (value.Length > 0 && !_isComplete && !_known.ContainsKey((key, value)))
            {
                Request(++_requests > MaxSingleRequests ? [] : [new(key, value)]);
                _known.TryAdd((key, value), null);
            }

            return _known.GetValueOrDefault((key, value));
        }
    }

    private void Request(KeyValuePair<string, string>[] filter)
    {
        try
        {
            var records = session.Client.AdministerAsync("user", "names", [], filter).GetAwaiter().GetResult().Records;
            _isComplete = filter.Length == 0;
            foreach (var record in records)
            foreach (var pair in record.Pairs)
                _known.TryAdd((pair.Key, pair.Value), record);
        }
        catch (EosException refusal) when (refusal.Why != Errno.NoNetwork)
        {
            _isComplete = true; // The caller is anonymous.
        }
    }
}
