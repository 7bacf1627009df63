using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Why a user's credentials are refused until the next good sign-on. The numbers are stored.</summary>
internal enum Suspension
{
    None = 0,

    /// <summary>At the last sign-on, the user was in none of the admitted groups.</summary>
    NotAdmitted = 1,

    /// <summary>The user has not signed on for the policy's number of days.</summary>
    Inactive = 2,
}

/// <summary>
/// Decides when an account that follows the provider is suspended. Unlike <c>user disable</c>, a suspension leaves the
/// user's shares and bucket grants working.
/// </summary>
internal static class SuspensionRules
{
    /// <summary>The max number of users that one change stores, so that it fits into a log entry.</summary>
    public const int MaxChanged = 500;

    private const int MaxWarningDays = 14;

    private static readonly Refusal NotAdmitted = new(
        Errno.AccessDenied,
        "the account is suspended, because it is in no group that this instance admits"
    )
    {
        Reason = ErrorReason.UserDisabled,
    };

    private static readonly Refusal Inactive = new(
        Errno.AccessDenied,
        "the account is suspended until its next single sign-on; use the console or 'eos login --sso'"
    )
    {
        Reason = ErrorReason.UserDisabled,
    };

    /// <summary>Returns an error if the user's credentials are suspended, or else null.</summary>
    public static Refusal? Check(uint uid, InstanceState instance) =>
        AccountTable.Of(instance).User(uid)?.Suspension switch
        {
            null or Suspension.None => null,
            _ when IsExempt(uid, instance) => null,
            Suspension.Inactive => Inactive,
            _ => NotAdmitted,
        };

    /// <summary>Administrators are never suspended, so that a mistake at the provider cannot lock them out.</summary>
    public static bool IsExempt(uint uid, InstanceState instance) => instance[VidBook.Section, $"{uid}:root"] == "true";

    /// <summary>Returns the full days in which the user must sign on, or null if no suspension is pending.</summary>
    public static int? DaysLeft(Account user, InstanceState instance)
    {
        var table = SignOnTable.Of(instance);
        return HoursLeft(user, instance, table.Clock) is { } hours
            ? (int)Math.Clamp(hours / ProviderClock.HoursPerDay, 0, table.Policy!.Days)
            : null;
    }

    /// <summary>Checks whether the suspension is near: in the last 14 days, or the second half if shorter.</summary>
    public static bool NeedsWarning(Account user, InstanceState instance)
    {
        var table = SignOnTable.Of(instance);
        return HoursLeft(user, instance, table.Clock) is { } hours
            && 2 * hours <= Math.Min(2 * MaxWarningDays, table.Policy!.Days) * ProviderClock.HoursPerDay;
    }

    /// <summary>Returns the date to store for a sign-on, or null if its day is stored already.</summary>
    public static SignOnDate? DateToStore(uint uid, SignOnTable table, Instant now)
    {
        var (day, hour) = Math.DivRem(ProviderClock.HourOf(now), ProviderClock.HoursPerDay);
        return table.Dates.GetValueOrDefault(uid)?.Day == day
            ? null
            : new(day, table.Clock.Hours + ProviderClock.HoursPerDay - hour);
    }

    /// <summary>Checks whether days are counted, and the current hour is not counted yet.</summary>
    public static bool IsHourUncounted(InstanceState instance, Instant now) =>
        SignOnTable.Of(instance) is { Policy.Days: > 0, Clock: var clock } && clock.Count(now) != clock;

    /// <summary>Counts an hour in which the provider is reachable, and suspends the next users who are due.</summary>
    public static Revision CountHour(InstanceState instance, Instant now)
    {
        var table = SignOnTable.Of(instance);
        if (table.Policy is not { Days: > 0 })
            return Revision.None;

        var clock = table.Clock.Count(now);
        var revision = clock == table.Clock ? Revision.None : SignOnTable.Store(Revision.None, clock);
        var due = AccountTable
            .Of(instance)
            .Users.Where(user => HoursLeft(user, instance, clock) <= 0)
            .Take(MaxChanged)
            .ToList();
        if (due.Count == 0)
            return revision.Values.IsEmpty ? revision : revision with { Note = "the identity provider is reachable" };

        var note = $"suspend for lack of a sign-on: {string.Join(' ', due.Select(user => user.Name))}";
        return due.Aggregate(revision with { Note = note }, (all, user) =>
            AccountTable.Store(all, user with { Suspension = Suspension.Inactive })
        );
    }

    private static long? HoursLeft(Account user, InstanceState instance, ProviderClock clock)
    {
        var table = SignOnTable.Of(instance);
        if (
            table.Policy is not { Days: > 0 } policy
            || user is not { FollowedSubject: not null, Suspension: Suspension.None }
            || IsExempt(user.Uid, instance)
        )
            return null;

        var start = Math.Max(policy.Since, table.Dates.GetValueOrDefault(user.Uid)?.Hours ?? 0);
        return start + (long)policy.Days * ProviderClock.HoursPerDay - clock.Hours;
    }
}
