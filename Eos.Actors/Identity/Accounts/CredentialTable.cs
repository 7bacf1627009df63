using System.Collections.Immutable;
using System.Globalization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Finds the stored credentials in the instance configuration by user, origin and expiry. Immutable.</summary>
internal sealed record CredentialTable
{
    /// <summary>The max number of expired rows that one change removes, so that it stays small.</summary>
    private const int MaxPruned = 100;

    private static readonly InstanceIndex<CredentialTable> Index = new(new(), (table, edit) => table.Apply(edit));

    public ImmutableDictionary<string, StoredLogin> Logins { get; private init; } =
        ImmutableDictionary<string, StoredLogin>.Empty;

    // The keys of the rows of each section, by uid.
    public RowLookup<uint, string> LoginIds { get; private init; } = RowLookup<uint, string>.Empty;

    public RowLookup<uint, string> SessionIds { get; private init; } = RowLookup<uint, string>.Empty;

    public RowLookup<uint, string> PasswordIds { get; private init; } = RowLookup<uint, string>.Empty;

    public RowLookup<uint, string> AccessKeyIds { get; private init; } = RowLookup<uint, string>.Empty;

    /// <summary>The credentials that were revoked one by one, by uid.</summary>
    public RowLookup<uint, string> RevokedIds { get; private init; } = RowLookup<uint, string>.Empty;

    /// <summary>The ids of console sessions, by <see cref="ConsoleSession.CredentialOf"/>.</summary>
    public RowLookup<string, string> Families { get; private init; } = RowLookup<string, string>.Empty;

    /// <summary>The stored credentials, by each id in their lineage.</summary>
    public RowLookup<string, string> Derived { get; private init; } = RowLookup<string, string>.Empty;

    private RowLookup<long, string> LoginEnds { get; init; } = RowLookup<long, string>.Empty;

    private RowLookup<long, string> SessionEnds { get; init; } = RowLookup<long, string>.Empty;

    public static CredentialTable Of(InstanceState instance) => Index.Of(instance);

    /// <summary>Returns the user whose credential a row of <see cref="Lineage.RevokedSection"/> ends.</summary>
    public static uint UserOfRevoked(string id, string row) =>
        ParseUid(IsGeneration(id) ? id[CredentialIds.User.Length..] : row);

    /// <summary>Returns the ids of the next logins to prune.</summary>
    public IEnumerable<string> ExpiredLogins(Instant now) => LoginEnds.UpTo(now.Seconds).Take(MaxPruned);

    /// <summary>Returns the ids of the next console sessions to prune, of those that ended by a Unix time.</summary>
    public IEnumerable<string> SessionsEndedBy(long time) => SessionEnds.UpTo(time).Take(MaxPruned);

    private static bool IsGeneration(string id) => id.StartsWith(CredentialIds.User, StringComparison.Ordinal);

    private static uint ParseUid(string text) => uint.Parse(text, CultureInfo.InvariantCulture);

    private CredentialTable Apply(RowEdit edit) =>
        edit.Steps.Aggregate(this, (table, step) => table.Set(edit.Section, edit.Key, step.Row, step.IsPresent));

    private CredentialTable Set(string section, string id, string row, bool isPresent) =>
        section switch
        {
            AccountSections.Login when AccountTable.ParseLogin(row) is var login => this with
            {
                Logins = isPresent ? Logins.SetItem(id, login) : Logins.Remove(id),
                LoginIds = LoginIds.Set(login.Uid, id, isPresent),
                LoginEnds = LoginEnds.Set(login.Expires, id, isPresent),
            },
            AccountSections.Console when ConsoleSession.Parse(row) is { } session => this with
            {
                SessionIds = SessionIds.Set(session.Uid, id, isPresent),
                SessionEnds = SessionEnds.Set(session.Ends, id, isPresent),
                Families = Families.Set(ConsoleSession.CredentialOf(id), id, isPresent),
            },
            AccountSections.Password when PasswordRow.Parse(row) is { } password => this with
            {
                PasswordIds = PasswordIds.Set(password.Uid, id, isPresent),
            },
            AccountSections.AccessKey when Digits.Parse<uint>(row.Split(' ')[0]) is { } uid => this with
            {
                AccessKeyIds = AccessKeyIds.Set(uid, id, isPresent),
            },
            AccountSections.Revoked when !IsGeneration(id) => this with
            {
                RevokedIds = RevokedIds.Set(ParseUid(row), id, isPresent),
            },
            AccountSections.Origin => this with
            {
                Derived = Lineage.Ids(row).Aggregate(Derived, (all, origin) => all.Set(origin, id, isPresent)),
            },
            _ => this,
        };
}
