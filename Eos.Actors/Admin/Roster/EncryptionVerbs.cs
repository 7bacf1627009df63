using Eos.Api;
using Eos.Kernel;
using Eos.Roster;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Admin.RosterResponses;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>encryption status|require|lift</c>, which report and enforce encryption at rest.</summary>
internal static class EncryptionVerbs
{
    private const int MaxNamed = 10;

    public static readonly AdminVerb[] All =
    [
        new("encryption", "status", AdminRight.Administrator, f => new Consult(roster => Status(f, roster))),
        new("encryption", "require", AdminRight.Root, f => new Consult(roster => Require(f, roster))),
        new("encryption", "lift", AdminRight.Root, _ => new Consult(Lift)),
    ];

    /// <summary>A directory in which a node stores data.</summary>
    /// <param name="Type">The type of its record: <c>data</c>, <c>backup</c> or <c>disk</c>.</param>
    /// <param name="Path">The path, or empty for a data folder.</param>
    private sealed record Storage(string Type, string Node, string Title, string Path, EncryptionKind Kind)
    {
        public FsId? Filesystem { get; init; }

        public override string ToString() => Path.Length == 0 ? $"{Title} on {Node}" : $"{Title} ({Path}) on {Node}";
    }

    private static AdminVerdict Status(AdminFacts f, RosterState roster)
    {
        var all = ListStorage(f, roster);
        var encrypted = all.Count(one => one.Kind.IsEncrypted());
        var isRequired = roster.Encryption.IsRequired;
        var summary = AdminRecord
            .Empty.Add("type", "summary")
            .Add("required", isRequired ? "yes" : "no")
            .Add("encrypted", (ulong)encrypted)
            .Add("total", (ulong)all.Count);
        var headline =
            $"encryption is {(isRequired ? "required" : "not required")}; "
            + $"{encrypted} of {all.Count} disks and folders are encrypted";

        var nodeWidth = all.Select(one => one.Node.Length).DefaultIfEmpty().Max();
        var kindWidth = all.Select(one => one.Kind.Name().Length).DefaultIfEmpty().Max();
        var lines = all.Select(one =>
            $"{one.Node.PadRight(nodeWidth)}  {one.Title, -16}  {StateOf(one)}  {one.Path}".TrimEnd()
        );
        return Rows([summary, .. all.Select(RecordOf)], [headline, .. lines]);

        string StateOf(Storage one) => one.Kind.Name().PadRight(kindWidth);
    }

    private static AdminRecord RecordOf(Storage storage)
    {
        var record = AdminRecord.Empty.Add("type", storage.Type).Add("node", storage.Node);
        if (storage.Filesystem is { } id)
            record = record.Add("id", id.Value);
        return record.Add("path", storage.Path).Add("encryption", storage.Kind.Name());
    }

    private static AdminVerdict Require(AdminFacts f, RosterState roster)
    {
        if (roster.Encryption.IsRequired)
            return WaitForDecision(roster) ?? Say("success: encryption is required");
        if (roster.Offline.Any())
            return RejectForOfflineNodes(roster.Offline, "all nodes must be running, but a node is offline");
        if (WaitForNodes(roster, HasReported, "report its encryption") is { } waiting)
            return waiting;

        var all = ListStorage(f, roster);
        if (all.FindAll(one => one.Kind == EncryptionKind.None) is [_, ..] plain)
            return Refuse(
                Errno.Busy,
                $"not encrypted: {FormatList(plain)}. Encrypt each, or declare it in eos.node.encrypted-paths"
            );
        if (all.FindAll(one => one.Kind == EncryptionKind.Unverified) is [_, ..] unverified)
            return Refuse(
                Errno.Busy,
                $"the cipher is not verified: {FormatList(unverified)}. Install the udev rule on each node "
                    + "(docs/reference/encryption.md), or declare each in eos.node.encrypted-paths"
            );
        if (all.FindAll(one => !one.Kind.IsEncrypted()) is [_, ..] offline)
            return Refuse(Errno.Busy, $"offline, and so not verified: {FormatList(offline)}. Unlock or retire each");
        return Decide(roster, isRequired: true, "require encryption");

        static bool HasReported(NodeInfo info) =>
            info.Encryption != EncryptionKind.Unknown
            && (info.BackupFolder.Length == 0 || info.BackupEncryption != EncryptionKind.Unknown);
    }

    private static AdminVerdict Lift(RosterState roster) =>
        roster.Encryption.IsRequired
            ? Decide(roster, isRequired: false, "lift the requirement of encryption")
            : WaitForDecision(roster) ?? Say("success: encryption is not required");

    private static Amend Decide(RosterState roster, bool isRequired, string note)
    {
        var serial = roster.NodeInfos.Select(info => info.EncryptionSerial).Append(roster.Encryption.Serial).Max();
        var rows = RosterState.Write(new EncryptionRequirement(isRequired, serial + 1));
        return Begin(RevisionOf(rows, note), "waiting for the nodes to apply the change");
    }

    private static AdminVerdict? WaitForDecision(RosterState roster) =>
        WaitForNodes(roster, info => info.EncryptionSerial >= roster.Encryption.Serial, "apply the change");

    private static string FormatList(List<Storage> all) =>
        string.Join(", ", all.Take(MaxNamed)) + (all.Count > MaxNamed ? $" and {all.Count - MaxNamed} more" : "");

    private static List<Storage> ListStorage(AdminFacts f, RosterState roster)
    {
        var all = new List<Storage>();
        foreach (var info in roster.NodeInfos)
        {
            var current = roster.IsRunning(info)
                ? info
                : info with
                {
                    Encryption = default,
                    BackupEncryption = default,
                };
            all.Add(new("data", info.Name, "data folder", "", current.Encryption));
            if (info.BackupFolder.Length > 0)
                all.Add(new("backup", info.Name, "backup folder", info.BackupFolder, current.BackupEncryption));
        }

        var names = roster.NodeInfos.ToLookup(info => info.DataAddress, info => info.Name);
        foreach (var (id, heard) in f.View.Filesystems)
        {
            var (identity, health) = (heard.Report.Identity, heard.Report.Health);
            var kind = ViewRules.IsReporting(heard, f.Now, f.Settings.OfflineAfter) ? health.Encryption : default;
            var node = names[identity.Node].FirstOrDefault(identity.Node);
            all.Add(new("disk", node, $"filesystem {id}", identity.Path, kind) { Filesystem = id });
        }
        return [.. all.OrderBy(one => one.Node, StringComparer.Ordinal)];
    }
}
