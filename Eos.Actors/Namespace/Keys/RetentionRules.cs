using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Enforces S3 object lock (retention and legal hold) for all protocols, even against root.</summary>
internal static class RetentionRules
{
    public static Refusal? Validate(Caller caller, Intent intent, FileRecord? file) =>
        caller.AsksAt == 0 || TreeRules.IsMirror(caller) || intent is Intent.Enter or Intent.Read
            ? null
            : ValidateAt(caller.IsExpiryPaused ? 0 : caller.AsksAt, file);

    /// <summary>Rechecks the object lock at commit, because it may have been set after the open.</summary>
    public static Refusal? ValidateCommit(FileRecord? file, Instant now) => ValidateAt(now.Seconds, file);

    /// <summary>Returns the file without its object lock, to authorize steps that preserve its data.</summary>
    public static FileRecord Unlocked(FileRecord file) =>
        file with
        {
            Attributes = file.Attributes.RemoveRange([ObjectAttributes.LegalHold, ObjectAttributes.Retention]),
        };

    /// <summary>Returns the file without its retention if that has expired or the caller bypasses it.</summary>
    public static FileRecord WithEffectiveRetention(FileRecord file, bool bypassesGovernance, Instant now) =>
        Retention.Of(file.Attributes) is { } kept
        && (kept.End <= now.ToDateTimeOffset() || (bypassesGovernance && !kept.IsCompliance))
            ? file with
            {
                Attributes = file.Attributes.Remove(ObjectAttributes.Retention),
            }
            : file;

    /// <summary>Checks that a retention is only extended, in the same mode.</summary>
    /// <param name="wanted">The new retention, or null to remove it.</param>
    public static Refusal? ValidateChange(FileRecord file, Retention? wanted) =>
        Retention.Of(file.Attributes) is { } kept
        && (wanted is null || wanted.Until < kept.Until || wanted.IsCompliance != kept.IsCompliance)
            ? Locked($"the file is retained in mode {kept.Mode} until {kept.End:u}")
            : null;

    private static Refusal Locked(string text) =>
        new(Errno.NotPermitted, $"object lock: {text}") { Reason = ErrorReason.ObjectLock };

    /// <param name="second">The current Unix time, or 0 while expiry is paused.</param>
    private static Refusal? ValidateAt(long second, FileRecord? file)
    {
        if (file is null || file.Attributes.IsEmpty)
            return null;
        if (file.Attributes.GetValueOrDefault(ObjectAttributes.LegalHold) == "ON")
            return Locked("the file is under a legal hold");

        var pause = second == 0 ? $", and while {DeletionPause.Refusal.Text}" : "";
        return Retention.Of(file.Attributes) is { } kept && kept.IsActiveAt(second)
            ? Locked($"the file is retained until {kept.End:u}{pause}")
            : null;
    }
}
