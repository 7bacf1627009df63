using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// The state of a mirrored tree, for <c>mirror status</c>, <c>health</c>, <c>/metrics</c> and the console.
/// </summary>
/// <param name="Settings">Null if the tree is demoted and has no peer site.</param>
internal sealed record MirrorView(
    DirectoryId Id,
    string Path,
    TreeSettings Tree,
    MirrorSettings? Settings,
    MirrorStatus Status,
    Instant Now
)
{
    public const string Section = "mirror";

    /// <summary>
    /// Limits in seconds: the age at which a status is stale, and how long a lag or a failure may last without a
    /// warning.
    /// </summary>
    private const int MaxAge = 5,
        MaxLag = 300,
        MaxFailing = 30;

    private static readonly TimeSpan TokenWarningTime = TimeSpan.FromDays(14);

    /// <summary>When the token for the other site expires, or null if that is unknown.</summary>
    public Instant? TokenExpires { get; init; }

    private MirrorDetails Details => Status.Details ?? new();

    /// <summary>The age in seconds of the oldest change that may be missing, or of the last contact.</summary>
    public ulong Lag => Tree.State == TreeState.Following ? (ulong)Math.Max(0, Now.Seconds - Status.SyncedAt) : 0;

    public bool IsDrained => IsInSync && Status.IsDrained;

    public string NotDrainedReason =>
        IsInSync ? "the source is not demoted"
        : Status.Error.Length > 0 ? Status.Error
        : $"the mirror is {State}";

    private bool IsInSync => Status.IsInSync && Lag <= MaxAge && Settings is { IsPaused: false };

    private string State =>
        Tree.State switch
        {
            TreeState.Writable => "source",
            TreeState.Demoted => "demoted",
            _ when Settings!.IsPaused || Details.IsFull => "paused",
            _ when Status.Error.Length > 0 => "failing",
            _ when Status.NeedsWalk => "copying",
            _ when Status.Walk > Status.CompleteWalk || Status.Verifications < Settings.Verifications => "verifying",
            _ => IsInSync ? "in-sync" : "behind",
        };

    /// <summary>Returns null if the tree does not exist, or is writable and has no peer site.</summary>
    public static MirrorView? Of(InstanceState instance, DirectoryId id, string path, MirrorStatus? status, Instant now)
    {
        var settings = MirrorSettings.Of(instance, id);
        var tree = instance[TreeSettings.Section, TreeSettings.KeyOf(id)] is { } text ? TreeSettings.Parse(text) : null;
        return tree is null || (settings is null && tree.State == TreeState.Writable)
            ? null
            : new(
                id,
                path,
                tree,
                settings,
                status is not null && status.Number == settings?.Number
                    ? status
                    : new(0) { NeedsWalk = true, SyncedAt = now.Seconds },
                now
            )
            {
                TokenExpires = SignedToken
                    .Peek(instance[MirrorSettings.TokenSection, TreeSettings.KeyOf(id)] ?? "")
                    ?.Expires,
            };
    }

    public static IEnumerable<HealthProblem> ProblemsOf(string bucket, NotifierStatus? status, Instant now)
    {
        if (status is { FailingSince: > 0 } && now.Seconds - status.FailingSince > MaxFailing)
            yield return new(
                HealthLevel.Warning,
                Section,
                $"the notifications of bucket {bucket} are not being delivered: {status.Error}",
                "Check the URLs in 'eos webhook ls'."
            );
        if (status is not null && now.Seconds - status.LostAt < TimeSpan.SecondsPerDay)
            yield return new(
                HealthLevel.Warning,
                Section,
                $"notifications of bucket {bucket} were lost within the last day",
                "The receivers must list the bucket to catch up."
            );
    }

    /// <summary>Returns the lockouts that are not settled. The status may be older than the accounts.</summary>
    public ImmutableArray<Lockout> LockoutsIn(AccountTable accounts) =>
        Tree.State == TreeState.Following ? Details.Lockouts.RemoveAll(lockout => lockout.IsSettled(accounts)) : [];

    public IEnumerable<HealthProblem> Problems()
    {
        if (Tree.State == TreeState.Demoted)
            yield return new(
                HealthLevel.Warning,
                Section,
                $"{Path} is demoted and does not accept writes",
                "Run 'eos mirror follow' or 'eos mirror promote'."
            );
        else if ((long)Lag > (Status.Error.Length > 0 ? MaxFailing : MaxLag))
            yield return new(
                HealthLevel.Warning,
                Section,
                $"the mirror {Path} lags by {Lag} s: {NotDrainedReason}",
                "See 'eos mirror status'."
            );

        foreach (var (text, advice) in Warnings())
            yield return new(HealthLevel.Warning, Section, $"the mirror {Path} {text}", advice);
    }

    private IEnumerable<(string Text, string Advice)> Warnings()
    {
        if (Tree.State == TreeState.Following)
            foreach (var warning in Details.Warnings())
                yield return warning;

        // A status that was stored before format 6 has its warning in the error, until the mirror's next round.
        if (Tree.State == TreeState.Following && Status is { IsInSync: true, Error.Length: > 0 })
            yield return ($"needs attention: {Status.Error}", "See 'eos mirror status'.");
        if (Status.Conflicts > 0)
            yield return (
                $"has {Status.Conflicts} conflicts",
                "Return the entries in 'conflicts' to their owners, and remove them; 'eos mirror status' shows the directory."
            );
        if (TokenExpires is { } expires && expires - Now < TokenWarningTime)
            yield return (
                $"has a token for the other site that {(expires <= Now ? "has expired" : "expires")} on {expires.ToDateTimeOffset():u}",
                "Issue a new token there, and store it with 'eos mirror peer --token-file'."
            );
    }

    public AdminRecord ToRecord(string instance) =>
        AdminRecord
            .Empty.Add("path", Path)
            .Add("state", State)
            .Add("lag", Lag)
            .Add("term", Tree.Term)
            .Add("peer", Settings is null ? "" : $"{string.Join(',', Settings.Endpoints)} {Settings.Path}")
            .Add("files", Status.Files)
            .Add("bytes", Status.Bytes)
            .Add("failed", Status.Failed)
            .Add("differences", Status.Differences)
            .Add("conflicts", Status.Conflicts)
            .Add("contact", (ulong)Status.ContactAt)
            .Add("kept", MirrorSettings.DirectoryOf(instance, Id))
            .Add("error", Status.Error)
            .Add("waiting", Details.Waiting)
            .Add("replaced", Details.ReplacedBytes)
            .Add("accounts", Settings is { FollowsAccounts: true } ? "followed" : "own")
            .Add("closed", Details.IdConflicts);
}
