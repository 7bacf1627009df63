using System.Collections.Immutable;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>node set|rm|config|status|txgw|proxygroup…</c>.</summary>
internal static class NodeVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("node", "set", AdminRight.Root, Set),
        new("node", "rm", AdminRight.Root, Remove),
        new("node", "config", AdminRight.Root, Configure),
        new("node", "status", AdminRight.Administrator, Status),
        new("node", "txgw", AdminRight.Root, SetTransferGateway),
        new("node", "proxygroupadd", AdminRight.Root, f => UpdateProxyGroups(f, (groups, name) => groups.Add(name))),
        new("node", "proxygrouprm", AdminRight.Root, f => UpdateProxyGroups(f, (groups, name) => groups.Remove(name))),
        new("node", "proxygroupclear", AdminRight.Root, f => UpdateProxyGroups(f, (groups, _) => groups.Clear())),
    ];

    private const string ProxiesKey = "proxygroups";

    private static AdminVerdict Set(AdminFacts f)
    {
        var name = NameOf(f);
        var status = f.Word(1);
        if (!ViewConfigHelpers.IsName(name))
            return Refuse(Errno.Invalid, $"'{name}' is not a valid node name");
        return status is "on" or "off"
            ? Change(_ => Put(f, name, ViewConfiguration.StatusKey, status), $"success: node '{name}' is {status}")
            : Refuse(Errno.Invalid, $"node set takes on or off, not '{status}'");
    }

    private static AdminVerdict Remove(AdminFacts f)
    {
        var name = NameOf(f);
        if (FilesystemsOf(f, name).Count > 0)
            return Refuse(Errno.Busy, $"node '{name}' still has filesystems");
        return f.View.Configuration.Nodes.ContainsKey(name)
            ? Change(
                now => ViewConfigHelpers.Clear(f, now, ViewConfiguration.Node, name),
                $"success: removed node '{name}'"
            )
            : Unknown(name);
    }

    /// <summary>Sets a filesystem key on all filesystems of the node, or any other key on the node.</summary>
    private static AdminVerdict Configure(AdminFacts f)
    {
        var name = NameOf(f);
        var args = f.Word(1).Split('=', 2);
        if (args is not [{ Length: > 0 } key, var value])
            return Refuse(Errno.Invalid, "node config takes a node and KEY=VALUE");
        var members = FilesystemsOf(f, name);
        if (!IsKnown(f, name))
            return Unknown(name);
        if (!FsKeys.IsKey(key))
            return ViewConfigHelpers.IsName(key)
                ? Change(_ => Put(f, name, key, value), $"success: defining node {name} as {key}='{value}'")
                : Refuse(Errno.Invalid, $"'{key}' is not a valid key");
        foreach (var member in members)
            if (FsKeys.Check(key, value, member) is { } bad)
                return Refuse(bad.Why, bad.Text);
        return Change(
            _ => members.Aggregate(Revision.None, (r, member) => r.Join(FsKeys.Set(member, key, value))),
            $"success: defining filesystems of node {name} as {key}='{value}'"
        );
    }

    /// <summary>Stores whether the node is a transfer gateway. The EOS setting is kept, but has no effect.</summary>
    private static AdminVerdict SetTransferGateway(AdminFacts f)
    {
        var name = NameOf(f);
        var status = f.Word(1);
        if (!IsKnown(f, name))
            return Unknown(name);
        return status is "on" or "off"
            ? Change(_ => Put(f, name, "txgw", status), $"success: set transfer gateway of node '{name}' to {status}")
            : Refuse(Errno.Invalid, $"node txgw takes on or off, not '{status}'");
    }

    /// <summary>Updates the node's proxy groups, stored as in EOS: a sorted, comma-separated list.</summary>
    private static AdminVerdict UpdateProxyGroups(
        AdminFacts f,
        Func<ImmutableSortedSet<string>, string, ImmutableSortedSet<string>> change
    )
    {
        var isClear = f.Request.Verb == "proxygroupclear";
        var (group, name) = isClear ? ("", NameOf(f)) : (f.Word(0), NameOf(f.Word(1)));
        if (!isClear && !ViewConfigHelpers.IsName(group))
            return Refuse(Errno.Invalid, $"'{group}' is not a valid proxy group name");
        if (!IsKnown(f, name))
            return Unknown(name);
        return Change(
            now =>
            {
                var groups = ImmutableSortedSet.CreateRange(
                    StringComparer.Ordinal,
                    (now[ViewConfiguration.Section, KeyOf(f, name, ProxiesKey)] ?? "").Split(
                        ',',
                        StringSplitOptions.RemoveEmptyEntries
                    )
                );
                var changed = change(groups, group);
                return f.Request.Verb == "proxygrouprm" && changed.Count == groups.Count
                    ? Revision.Refuse(Errno.NoEntry, $"node '{name}' is not in proxy group '{group}'")
                    : Revision.None.And(
                        ViewConfiguration.Section,
                        KeyOf(f, name, ProxiesKey),
                        changed.IsEmpty ? null : string.Join(',', changed)
                    );
            },
            isClear
                ? $"success: node '{name}' is in no proxy group"
                : $"success: {(f.Request.Verb == "proxygroupadd" ? "added" : "removed")} proxy group '{group}' {(f.Request.Verb == "proxygroupadd" ? "to" : "from")} node '{name}'"
        );
    }

    private static AdminVerdict Status(AdminFacts f)
    {
        var name = NameOf(f);
        if (ViewRules.Nodes(f.View, f.Now, f.Settings.OfflineAfter).FirstOrDefault(n => n.Name == name) is not { } node)
            return Unknown(name);
        var values = node
            .Keys.SetItem("cfg.status", node.Status)
            .SetItem("hostport", node.Name)
            .SetItem("nofs", $"{node.Sums.Filesystems}")
            .SetItem("stat.active", $"{node.Active}".ToLowerInvariant())
            .SetItem("stat.geotag", node.Geotag)
            .SetItems(node.System.Fields())
            .SetItem("heartbeatdelta", $"{(long)node.HeartbeatAge.TotalSeconds}");
        return Rows(
            [values.Aggregate(AdminRecord.Empty, (record, v) => record.Add(v.Key, v.Value))],
            ViewConfigHelpers.Banner("Node Variables").Concat(values.Select(v => $"{v.Key, -32} := {v.Value}"))
        );
    }

    /// <summary>
    /// Returns the node argument, converting the EOS queue name <c>/eos/host:port/fst</c> to <c>host:port</c>.
    /// </summary>
    private static string NameOf(AdminFacts f) => NameOf(f.Word(0));

    private static string NameOf(string name)
    {
        if (name.StartsWith("/eos/", StringComparison.Ordinal))
            name = name["/eos/".Length..];
        return name.EndsWith("/fst", StringComparison.Ordinal) ? name[..^"/fst".Length] : name;
    }

    private static List<ViewState.Heard> FilesystemsOf(AdminFacts f, string node) =>
        [.. f.View.Filesystems.Values.Where(h => h.Report.Identity.Node == node)];

    private static bool IsKnown(AdminFacts f, string node) =>
        f.View.Configuration.Nodes.ContainsKey(node) || FilesystemsOf(f, node).Count > 0;

    private static string KeyOf(AdminFacts f, string node, string key) =>
        ViewConfigHelpers.Key(f, ViewConfiguration.Node, node, key);

    private static Revision Put(AdminFacts f, string node, string key, string value) =>
        Revision.Set(ViewConfiguration.Section, KeyOf(f, node, key), value);

    private static AdminVerdict Unknown(string name) => Refuse(Errno.NoEntry, $"there is no node '{name}'");
}
