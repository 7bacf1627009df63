using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Adds the fields about sign-ons to the records of users, if accounts follow the provider.</summary>
internal static class SignOnRecords
{
    public const string UnknownGroupsKey = "unknown-groups";

    private const string Never = "-";

    public static string Describe(GroupsProblem problem) =>
        problem switch
        {
            GroupsProblem.TooLong => "the provider's list of groups is too long",
            GroupsProblem.Omitted => "the provider has left out a long list of groups",
            GroupsProblem.UserInfoFailed => "the UserInfo request has failed",
            _ => Never,
        };

    public static bool HasUnknownGroups(AdminFacts f, Account user) =>
        user.FollowedSubject is not null && SignOnTable.ProblemOf(user.Uid, f.Instance) != GroupsProblem.None;

    /// <summary>Adds the last sign-on, its problem and the days left, for the user and for administrators.</summary>
    public static AdminRecord AddDates(AdminFacts f, AdminRecord record, Account user)
    {
        var table = SignOnTable.Of(f.Instance);
        if (table.Policy is null || !(f.Who.IsSudoer || f.Who.Uid == user.Uid))
            return record;

        var day = table.Dates.GetValueOrDefault(user.Uid)?.Day ?? 0;
        record = record
            .Add("signed-on", FormatHour(day * ProviderClock.HoursPerDay, "yyyy-MM-dd"))
            .Add("days-left", SuspensionRules.DaysLeft(user, f.Instance) is { } days ? $"{days}" : Never);
        var problem = HasUnknownGroups(f, user) ? SignOnTable.ProblemOf(user.Uid, f.Instance) : default;
        return SignOnTable.HasProblems(f.Instance) ? record.Add(UnknownGroupsKey, Describe(problem)) : record;
    }

    /// <summary>Tells the console if the caller has no password, and the days until a near suspension.</summary>
    public static AdminRecord AddToStatus(AdminFacts f, AdminRecord record)
    {
        if (f.Users.Accounts.User(f.Who.Uid) is not { FollowedSubject: not null } user)
            return record;
        if (user.PasswordHash.Length == 0)
            record = record.Add("login", "sso");
        return SuspensionRules.NeedsWarning(user, f.Instance)
            ? record.Add("days-left", (ulong)SuspensionRules.DaysLeft(user, f.Instance)!.Value)
            : record;
    }

    /// <param name="hour">In hours since 1970, or 0 for never.</param>
    public static string FormatHour(long hour, string format) =>
        hour == 0 ? Never : InstanceRows.Date(Instant.Epoch + TimeSpan.FromHours(hour), format);
}
