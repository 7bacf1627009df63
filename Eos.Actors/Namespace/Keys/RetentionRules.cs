using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Decides when the retention of an S3 object may be shortened or removed.</summary>
internal static class RetentionRules
{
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

    public static Refusal Locked(string text) =>
        new(Errno.NotPermitted, $"object lock: {text}") { Reason = ErrorReason.ObjectLock };
}
