using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The result of the access check for a request that is not admitted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record AccessVerdict
{
    /// <summary>The caller must wait and retry.</summary>
    /// <param name="Why">The error if waiting will not help, otherwise <c>None</c>.</param>
    public sealed record Stall(TimeSpan Pause, string Text, Errno Why = Errno.None) : AccessVerdict;

    public sealed record No(Refusal Why) : AccessVerdict;

    /// <summary>The caller is redirected to another server.</summary>
    public sealed record Away(AccessRedirect To) : AccessVerdict;
}

/// <summary>The properties of a request that the access check uses.</summary>
/// <param name="Running">The number of running requests of this user.</param>
/// <param name="RunningAll">The number of running requests of all users.</param>
/// <param name="Rates">The recent requests per second of this command, for the user and for the group.</param>
/// <param name="Chance">A random number from 0 to 1 that spreads out the retries of stalled callers.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AccessQuestion(
    VirtualIdentity Who,
    string Command,
    bool IsWrite,
    int Running,
    int RunningAll,
    (double User, double Group) Rates,
    UserBook Users,
    double Chance
)
{
    /// <summary>The verified host name of the caller's address, or null if it has none.</summary>
    internal string? HostName { get; init; }
}

/// <summary>Applies the allow lists, bans, stalls, limits and redirects of <c>eos access</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessJudge
{
    /// <summary>Returns null if the request is admitted.</summary>
    public static AccessVerdict? Judge(AccessBook book, AccessQuestion q) => Authorization.Admit(book, q);

    /// <summary>Returns the redirect for a read that failed with this errno, or null if no rule applies.</summary>
    public static AccessRedirect? After(AccessBook book, VirtualIdentity who, Errno why) =>
        book.RedirectAfter(who, why);
}
