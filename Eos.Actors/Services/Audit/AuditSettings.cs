using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>What the audit log has: `eos.audit` in eos.reference.conf.</summary>
/// <param name="Suffixes">Of the files whose reads the mode `default` records.</param>
/// <param name="Rotation">After this time a new file begins.</param>
internal sealed record AuditSettings(string Mode, IReadOnlyList<string> Suffixes, TimeSpan Rotation)
{
    /// <summary>The mode in which each directory has its own, in this attribute.</summary>
    public const string ByAttribute = "attribute",
        Key = "sys.audit";

    private static readonly string[] Modes = ["off", "modifications", "default", "detail", "all", ByAttribute];

    public bool IsOn => Mode != "off";

    public static AuditSettings From(Settings s)
    {
        var settings = new AuditSettings(s.Text("mode"), s.Texts("read-suffixes"), s.Duration("rotation"));
        ArgumentOutOfRangeException.ThrowIfLessThan(settings.Rotation, TimeSpan.FromSeconds(1), "rotation");
        return Modes.Contains(settings.Mode)
            ? settings
            : throw new ArgumentException($"mode: '{settings.Mode}' is none of {string.Join(", ", Modes)}");
    }

    public bool Records(AuditRecord record, string mode) =>
        (mode.ToLowerInvariant(), record.Operation) switch
        {
            ("all", _) => true,
            (_, AuditRecord.List) => false,
            ("detail", _) => true,
            ("default", AuditRecord.Read) => Suffixes.Any(suffix =>
                record.Path.EndsWith($".{suffix}", StringComparison.OrdinalIgnoreCase)
            ),
            ("default" or "modifications", not AuditRecord.Read) => true,
            _ => false,
        };
}
