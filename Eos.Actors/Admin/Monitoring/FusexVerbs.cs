using System.Globalization;
using Eos.Kernel;
using Eos.Mounts;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Mounts.LeaseManagerProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>fusex</c>, which manages the FUSE mounts of the instance and their leases.</summary>
internal static class FusexVerbs
{
    private const int MaxReasonLength = 1000;

    public static readonly AdminVerb[] All =
    [
        new("fusex", "ls", AdminRight.Root, f => Ask(f, Deed.List, FormatMounts)),
        new("fusex", "caps", AdminRight.Root, f => Ask(f, Deed.ListLeases, FormatLeases)),
        new("fusex", "dropcaps", AdminRight.Root, f =>
            Ask(f, Deed.DropLeases, (_, _, _) => Say($"success: dropped the leases of {f.Word(0)}"))
        ),
        new("fusex", "evict", AdminRight.Root, f =>
            Ask(f, Deed.Evict, (_, _, _) => Say($"success: asked {f.Word(0)} to unmount"))
        ),
    ];

    private delegate AdminVerdict MountsHandler(AdminFacts facts, List<(string Node, Row Row)> mounts, ulong leftOut);

    /// <summary>
    /// Sends a command to all nodes. A mount that has switched nodes is briefly listed by both; the more recent entry
    /// is used.
    /// </summary>
    private static AdminVerdict Ask(AdminFacts f, Deed deed, MountsHandler answer)
    {
        var isOfAll = f.Word(0).Length == 0 && deed is Deed.List or Deed.ListLeases;
        _ = ulong.TryParse(f.Word(0), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var mount);
        if (mount == 0 && !isOfAll)
            return Refuse(Errno.Invalid, $"'{f.Word(0)}' is not a valid mount id; see 'fusex ls'");
        var reason = f.Word(1).Length > 0 ? f.Word(1) : "no reason was given";
        if (reason.Length > MaxReasonLength)
            return Refuse(Errno.TooBig, $"the reason can have at most {MaxReasonLength} characters");

        return AskNodes(Name, new Order(deed, mount, reason), replies =>
        {
            var nodes = replies.OfType<LeaseManagerProtocol.Mounts>().ToList();
            var mounts = nodes
                .SelectMany(node => node.Rows.Select(row => (node.Node, Row: row)))
                .OrderBy(one => one.Row.Idle)
                .DistinctBy(one => (one.Row.Mount, one.Row.Uid))
                .OrderBy(one => one.Row.Mount)
                .ToList();
            return mounts.Count == 0 && !isOfAll
                ? Refuse(Errno.NoEntry, $"mount {f.Word(0)} was not found on any node")
                : answer(f, mounts, nodes.Aggregate(0ul, (sum, node) => sum + node.LeftOut));
        });
    }

    /// <summary>Lists the mounts. The columns for waits appear only while a mount reports one.</summary>
    private static AdminVerdict FormatMounts(AdminFacts f, List<(string Node, Row Row)> mounts, ulong leftOut)
    {
        var hasWaits = mounts.Exists(one => one.Row.Wait > TimeSpan.Zero);
        return Rows(mounts.Select(one => Format(one.Node, one.Row)), TruncationNotice(leftOut, "mounts"));

        AdminRecord Format(string node, Row row)
        {
            var record = AdminRecord
                .Empty.Add("id", $"{row.Mount:x16}")
                .Add("host", row.Host)
                .Add("user", f.Users.User(row.Uid))
                .Add("node", node)
                .Add("caps", row.Leases)
                .Add("idle", (ulong)row.Idle.TotalSeconds)
                .Add("mount", row.Place);
            return hasWaits
                ? record.Add("wait", (ulong)row.Wait.TotalSeconds).Add("waitsfor", row.AwaitedNode)
                : record;
        }
    }

    private static AdminVerdict FormatLeases(AdminFacts f, List<(string Node, Row Row)> mounts, ulong leftOut) =>
        Rows(
            from one in mounts
            from directory in one.Row.Directories
            where !Api.RightsLeases.Contains(directory)
            select AdminRecord
                .Empty.Add("id", $"{one.Row.Mount:x16}")
                .Add("user", f.Users.User(one.Row.Uid))
                .Add("directory", $"cid:{directory}"),
            [
                .. TruncationNotice(leftOut, "mounts"),
                .. TruncationNotice(
                    (ulong)mounts.Sum(one => (long)one.Row.Leases - one.Row.Directories.Length),
                    "leases"
                ),
            ]
        );

    private static string[] TruncationNotice(ulong count, string what) =>
        count > 0 ? [$"error: {count} more {what} are not listed"] : [];
}
