using System.Text.Json;
using System.Text.Json.Serialization;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>What <c>backup run</c> has reported. It is stored in the configuration. Times are Unix seconds.</summary>
/// <param name="Since">The time of the first attempt.</param>
/// <param name="Interval">The seconds from one backup to the next.</param>
internal sealed record ContentBackupNote(long Since, long Interval)
{
    private const string Section = InstanceState.AccountPrefix + "backup",
        Key = "contents",
        Advice = "See 'journalctl -u eos-backup'. If you have ended these backups, run 'eos backup forget'.";

    private const int MaxFailureLength = 500;

    /// <summary>The time at which the last successful backup began, or 0 if there is none.</summary>
    public long Made { get; init; }

    /// <summary>The number of files and directories whose contents that backup lacks.</summary>
    public ulong Lacking { get; init; }

    /// <summary>The error of the last attempt, or empty if it succeeded.</summary>
    public string Failure { get; init; } = "";

    [JsonIgnore]
    public long OverdueAt => (Made > 0 ? Made : Since) + (2 * Interval);

    /// <summary>Returns null if no backup has been attempted.</summary>
    public static ContentBackupNote? Of(InstanceState state) =>
        state[Section, Key] is { } row ? JsonSerializer.Deserialize<ContentBackupNote>(row) : null;

    /// <summary>Records an attempt. It reports how long it took, so that the client's clock does not matter.</summary>
    public static AdminVerdict Record(AdminFacts f)
    {
        if (Digits.Parse<long>(f.Option("interval")) is not (> 0 and < int.MaxValue and var interval))
            return AdminVerdict.Refuse(Errno.Invalid, "the interval must be a positive number of seconds");

        var began = f.Now.Seconds - (Digits.Parse<uint>(f.Option("took")) ?? 0);
        var failure = PlainText.OneLine(f.Option("failure"));
        return AdminVerdict.Change(now =>
        {
            var note = (Of(now) ?? new(began, interval)) with
            {
                Interval = interval,
                Failure = failure[..Math.Min(failure.Length, MaxFailureLength)],
            };
            if (!f.Has("failure"))
                note = note with { Made = began, Lacking = Digits.Parse<ulong>(f.Option("lacking")) ?? 0 };
            return Revision.Set(Section, Key, JsonSerializer.Serialize(note));
        });
    }

    public static AdminVerdict Forget(AdminFacts _) =>
        AdminVerdict.Change(_ => Revision.Remove(Section, Key), "success: no backup of the contents is expected");

    public IEnumerable<HealthProblem> Problems(Instant now)
    {
        var age = BackupNote.FormatDuration(now.Seconds - Made);
        var text = Made > 0 ? $"the last backup of the contents is {age} old" : "the contents have no backup yet";
        if (now.Seconds > OverdueAt)
            text += $", and one is due every {BackupNote.FormatDuration(Interval)}";
        if (Failure.Length > 0)
            text += $"; the last attempt failed: {Failure}";

        var lacks = Lacking == 0 ? "Eos saw no entry left out." : $"Its log names what it lacks (entries: {Lacking}).";
        yield return now.Seconds > OverdueAt || Failure.Length > 0
            ? new(HealthLevel.Warning, "content-backup", text, Advice)
            : new(HealthLevel.Ok, "content-backup", text, lacks);
    }

    public AdminRecord ToRecord(Instant now) =>
        AdminRecord
            .Empty.Add("time", TreeSnapshotVerbs.TimeOf(Made))
            .Add("age", Made > 0 ? (ulong)Math.Max(0, now.Seconds - Made) : 0)
            .Add("interval", (ulong)Interval)
            .Add("overdue", now.Seconds > OverdueAt ? 1ul : 0ul)
            .Add("lacking", Lacking)
            .Add("failure", Failure);
}
