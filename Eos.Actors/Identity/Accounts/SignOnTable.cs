using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The settings of <c>eos sso enable</c>.</summary>
/// <param name="Groups">The provider's groups whose members are admitted.</param>
/// <param name="Days">The days without a sign-on after which an account is suspended, or 0 for never.</param>
/// <param name="Quota">The volume limit of new homes, as it was typed.</param>
/// <param name="Files">The file count limit of new homes, as it was typed.</param>
/// <param name="Since">The value of the <see cref="ProviderClock"/> before which no days count.</param>
internal sealed record SignOnPolicy(ImmutableArray<string> Groups, int Days, string Quota, string Files, long Since);

/// <summary>
/// Counts the hours in which a node has reached the provider. Inactivity is measured with it, so that an outage of
/// the provider or of the instance suspends nobody.
/// </summary>
/// <param name="LastHour">The hour that was counted last, in hours since 1970.</param>
internal sealed record ProviderClock(long Hours, long LastHour)
{
    public const int HoursPerDay = 24,
        SecondsPerHour = 3_600;

    public static long HourOf(Instant time) => time.Seconds / SecondsPerHour;

    /// <summary>Counts an hour once. A last hour that is far in the future came from a wrong clock.</summary>
    public ProviderClock Count(Instant now)
    {
        var hour = HourOf(now);
        if (hour > LastHour)
            return new(Hours + 1, hour);
        return hour < LastHour - HoursPerDay ? this with { LastHour = hour } : this;
    }
}

/// <summary>The day of a user's last sign-on. Further sign-ons on that day store nothing.</summary>
/// <param name="Day">The day in UTC, in days since 1970.</param>
/// <param name="Hours">The value that the <see cref="ProviderClock"/> has at the end of that day, at most.</param>
internal sealed record SignOnDate(long Day, long Hours);

/// <summary>Links a team to groups of the provider.</summary>
/// <param name="Pinned">The members who were added by hand, and whom no sign-on removes.</param>
internal sealed record TeamLink(ImmutableArray<string> Groups, ImmutableArray<uint> Pinned);

/// <summary>Why a sign-on has left a person's groups unknown. The names are stored.</summary>
internal enum GroupsProblem
{
    None,

    /// <summary>The list does not fit into a request.</summary>
    TooLong,

    /// <summary>The provider refers to the list instead of sending it, as Entra does for a long one.</summary>
    Omitted,

    /// <summary>The provider has authenticated the person, but its UserInfo endpoint has failed.</summary>
    UserInfoFailed,
}

/// <summary>The rows with which accounts and teams follow the identity provider. Immutable.</summary>
internal sealed record SignOnTable
{
    private const string PolicyKey = "policy",
        ClockKey = "clock",
        GroupsSourceKey = "groups-source",
        ProblemPrefix = "unknown-groups.";

    private static readonly InstanceIndex<SignOnTable> Index = new(new(), (table, edit) => table.Apply(edit));

    /// <summary>Null if accounts do not follow the provider.</summary>
    public SignOnPolicy? Policy { get; private init; }

    public ProviderClock Clock { get; private init; } = new(0, 0);

    /// <summary>The issuer and claim in which groups were last received, or null if they never were.</summary>
    public string? GroupsSource { get; private init; }

    /// <summary>The last sign-ons, by uid.</summary>
    public ImmutableDictionary<uint, SignOnDate> Dates { get; private init; } =
        ImmutableDictionary<uint, SignOnDate>.Empty;

    /// <summary>The links, by the gid of their team.</summary>
    public ImmutableDictionary<uint, TeamLink> Links { get; private init; } = ImmutableDictionary<uint, TeamLink>.Empty;

    /// <summary>The gids of the linked teams, by group.</summary>
    public RowLookup<string, uint> TeamsOfGroup { get; private init; } = RowLookup<string, uint>.Empty;

    public static SignOnTable Of(InstanceState instance) => Index.Of(instance);

    public static TeamLink ParseLink(string row) => Parse<TeamLink>(row)!;

    /// <summary>Returns why the user's last sign-on has left her groups unknown.</summary>
    public static GroupsProblem ProblemOf(uint uid, InstanceState instance) =>
        instance[AccountSections.SignOn, $"{ProblemPrefix}{uid}"] is { } name
            ? Enum.Parse<GroupsProblem>(name)
            : default;

    public static bool HasProblems(InstanceState instance) =>
        instance
            .Section(AccountSections.SignOn)
            .Keys.Any(key => key.StartsWith(ProblemPrefix, StringComparison.Ordinal));

    public static Revision Store(Revision revision, uint uid, GroupsProblem problem) =>
        revision.And(AccountSections.SignOn, $"{ProblemPrefix}{uid}", problem == default ? null : $"{problem}");

    public static Revision StoreGroupsSource(Revision revision, string source) =>
        revision.And(AccountSections.SignOn, GroupsSourceKey, source);

    /// <summary>Sets the policy, or removes it if it is null.</summary>
    public static Revision Store(Revision revision, SignOnPolicy? policy) =>
        revision.And(AccountSections.SignOn, PolicyKey, Write(policy));

    public static Revision Store(Revision revision, ProviderClock clock) =>
        revision.And(AccountSections.SignOn, ClockKey, Write(clock));

    public static Revision Store(Revision revision, uint uid, SignOnDate date) =>
        revision.And(AccountSections.SignOnDate, $"{uid}", Write(date));

    /// <summary>Sets a team's link, or removes it if it is null.</summary>
    public static Revision Store(Revision revision, uint gid, TeamLink? link) =>
        revision.And(AccountSections.TeamLink, $"{gid}", Write(link));

    private static string? Write<T>(T? row)
        where T : class => row is null ? null : JsonSerializer.Serialize(row, typeof(T), SignOnJson.Default);

    private static T? Parse<T>(string? row)
        where T : class => row is null ? null : (T?)JsonSerializer.Deserialize(row, typeof(T), SignOnJson.Default);

    private static uint IdOf(RowEdit edit) => uint.Parse(edit.Key, CultureInfo.InvariantCulture);

    private SignOnTable Apply(RowEdit edit) =>
        (edit.Section, edit.Key) switch
        {
            (AccountSections.SignOn, PolicyKey) => this with { Policy = Parse<SignOnPolicy>(edit.After) },
            (AccountSections.SignOn, ClockKey) => this with { Clock = Parse<ProviderClock>(edit.After) ?? new(0, 0) },
            (AccountSections.SignOn, GroupsSourceKey) => this with { GroupsSource = edit.After },
            (AccountSections.SignOnDate, _) => WithDate(IdOf(edit), Parse<SignOnDate>(edit.After)),
            (AccountSections.TeamLink, _) => edit.Steps.Aggregate(this, (table, step) =>
                table.WithLink(IdOf(edit), ParseLink(step.Row), step.IsPresent)
            ),
            _ => this,
        };

    private SignOnTable WithDate(uint uid, SignOnDate? date) =>
        this with
        {
            Dates = date is null ? Dates.Remove(uid) : Dates.SetItem(uid, date),
        };

    private SignOnTable WithLink(uint gid, TeamLink link, bool isPresent) =>
        this with
        {
            Links = isPresent ? Links.SetItem(gid, link) : Links.Remove(gid),
            TeamsOfGroup = link.Groups.Aggregate(TeamsOfGroup, (all, group) => all.Set(group, gid, isPresent)),
        };
}

[JsonSerializable(typeof(SignOnPolicy))]
[JsonSerializable(typeof(ProviderClock))]
[JsonSerializable(typeof(SignOnDate))]
[JsonSerializable(typeof(TeamLink))]
internal sealed partial class SignOnJson : JsonSerializerContext;
