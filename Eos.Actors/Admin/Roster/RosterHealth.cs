using Eos.Api;
using Eos.Kernel;
using Eos.Roster;

namespace Eos.Admin;

/// <summary>
/// Pure rules for the <c>eos health</c> warnings about node folders, certificates, keys and drains.
/// </summary>
internal static class RosterHealth
{
    private const int CertificateWarningDays = 14;

    public static IEnumerable<HealthProblem> Problems(RosterState roster, Instant now)
    {
        foreach (var info in roster.Running.Where(one => one.CertificateExpires > 0))
        {
            var days = (int)Math.Floor((info.CertificateExpires - now.Seconds) / 86_400.0);
            if (days < CertificateWarningDays)
                yield return Warning(
                    $"the TLS certificate of {info.Name} "
                        + (days < 0 ? "has expired" : $"expires within {days + 1} days"),
                    "Replace the certificate file; the node reloads it automatically."
                );
        }
        foreach (var info in roster.Running.Where(one => one.UncoveredNames.Length > 0))
            yield return Warning(
                $"the TLS certificate of {info.Name} does not cover {info.UncoveredNames}",
                info.Authority.Length > 0
                    ? "Add that to eos.http.ssl.permitted-names on all nodes, restart them in turn, and give clients the new ca.pem."
                    : "Replace the certificate file; the node reloads it automatically."
            );
        if (roster.Running.Select(info => info.Authority).Where(one => one.Length > 0).Distinct().Count() > 1)
            yield return Warning(
                "the nodes have different certificate authorities",
                "Copy authority.pem from one data folder to the others, and restart those nodes."
            );

        if (Named(info => info.IsFolderOpen) is { Length: > 0 } readable)
            yield return Warning(
                $"other users can access the data folder of {readable}",
                "Make the node's user its owner, set mode 0700, and restart the node."
            );
        var isRequired = roster.Encryption.IsRequired;
        if (Named(info => isRequired && info.Encryption == EncryptionKind.None) is { Length: > 0 } plain)
            yield return Warning(
                $"the data folder of {plain} is not encrypted",
                "The node cannot start again until its data folder is on encrypted storage."
            );
        if (Named(info => isRequired && info.BackupEncryption == EncryptionKind.None) is { Length: > 0 } unusable)
            yield return Warning(
                $"the backup folder of {unusable} is not encrypted, so it gets no backups",
                "Mount encrypted storage there, or declare the folder in eos.node.encrypted-paths."
            );
        if (Named(info => roster.Drains.ContainsKey(info.Address)) is { Length: > 0 } drained)
            yield return Warning(
                $"a drain keeps clients away from {drained}",
                "After the restart, run 'eos node resume NODE'."
            );
        if (roster.Rotation?.Step == RotationStep.Offered)
            yield return Warning("a key rotation is not complete", "Run 'eos key rotate' again.");
        if (roster.Rotation?.Step == RotationStep.InUse)
            yield return Warning("the keys from before the rotation are still valid", "Run 'eos key retire'.");

        string Named(Func<NodeInfo, bool> has) => RosterResponses.NamesOf(roster.NodeInfos.Where(has));
    }

    private static HealthProblem Warning(string text, string advice) => new(HealthLevel.Warning, "nodes", text, advice);
}
