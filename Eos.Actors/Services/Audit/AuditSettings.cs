using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The audit log settings, from <c>eos.audit</c> in eos.reference.conf.</summary>
/// <param name="Suffixes">The name suffixes of the files whose reads are recorded in the mode <c>default</c>.</param>
/// <param name="Rotation">The time after which a new file is started.</param>
internal sealed record AuditSettings(string Mode, IReadOnlyList<string> Suffixes, TimeSpan Rotation)
{
    /// <summary>The mode in which each directory sets its own mode, and the attribute that holds it.</summary>
    public const string ByAttribute = "attribute",
        Key = "sys.audit";

    private static readonly string[] Modes = ["off", "modifications", "default", "detail", "all", ByAttribute];

    public bool IsOn => Mode != "off";

    public static AuditSettings From(Settings s)
    {
        var settings = new AuditSettings(s.Text("mode"), s.Texts("read-suffixes"), s.Duration("rotation"));
        SettingRange.Check("eos.audit.rotation", settings.Rotation, TimeSpan.FromSeconds(1));
        return Modes.Contains(settings.Mode)
            ? settings
            : throw new ArgumentException(
                $"eos.audit.mode must be one of {string.Join(", ", Modes)}, but is '{settings.Mode}'"
            );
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
