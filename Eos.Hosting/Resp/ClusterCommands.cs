using System.Globalization;
using System.Text;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>Implements CLUSTER, READONLY and READWRITE as in Redis 7, so that clients can find the leader.</summary>
internal static class ClusterCommands
{
    private const string ClusterDownError = "CLUSTERDOWN The cluster is down";

    public static readonly EndpointCommand[] All =
    [
        new("cluster", Arity.AtLeast(2), "cluster", Cluster),
        new("readonly", Arity.Exactly(1), "cluster", (session, _) => SetStaleReads(session, true)),
        new("readwrite", Arity.Exactly(1), "cluster", (session, _) => SetStaleReads(session, false)),
    ];

    private static LocalTurn SetStaleReads(Session session, bool isAllowed)
    {
        session.AllowsStaleReads = isAllowed;
        return Session.Ok();
    }

    private static Turn Cluster(Session session, Request r)
    {
        var verb = r.Text(1).ToLowerInvariant();
        if (verb == "keyslot" && r.Count == 3)
            return Session.Answer(w => w.Integer(KeySlots.ComputeSlot(r[2])));
        Action<RespWriter, ClusterView>? write = verb switch
        {
            "slots" => Slots,
            "shards" => Shards,
            "nodes" => Nodes,
            "info" => Info,
            "myid" => MyId,
            _ => null,
        };
        if (write is not null && r.Count == 2)
            return new ClusterTurn(session.Server.Group, session.Connection, write);
        return Session.Error(
            write is null && verb != "keyslot"
                ? $"ERR unknown subcommand '{r.Text(1)}'. Try CLUSTER HELP."
                : $"ERR wrong number of arguments for 'cluster|{verb}' command"
        );
    }

    private static void MyId(RespWriter w, ClusterView view)
    {
        if (view.Self is { } self)
            w.Bulk(self.Id);
        else
            w.Error(ClusterDownError);
    }

    /// <summary>Writes CLUSTER SLOTS: one range of all slots, with the leader and then the online replicas.</summary>
    private static void Slots(RespWriter w, ClusterView view)
    {
        if (view.Leader is null)
        {
            w.Error(ClusterDownError);
            return;
        }
        var nodes = view.Nodes.Where(n => n.IsOnline).ToList();
        w.Array(1);
        w.Array(2 + nodes.Count);
        w.Integer(0);
        w.Integer(KeySlots.Count - 1);
        foreach (var node in nodes)
        {
            w.Array(4);
            w.Bulk(node.Host);
            w.Integer(node.Port);
            w.Bulk(node.Id);
            w.Map(0);
        }
    }

    private static void Shards(RespWriter w, ClusterView view)
    {
        if (view.Leader is null)
        {
            w.Error(ClusterDownError);
            return;
        }
        var nodes = view.Nodes.Where(n => n.Host.Length > 0).ToList();
        w.Array(1);
        w.Map(2);
        w.Bulk("slots");
        w.Array(2);
        w.Integer(0);
        w.Integer(KeySlots.Count - 1);
        w.Bulk("nodes");
        w.Array(nodes.Count);
        foreach (var node in nodes)
        {
            w.Map(7);
            Pair(w, "id", node.Id);
            w.Bulk("port");
            w.Integer(node.Port);
            Pair(w, "ip", node.Host);
            Pair(w, "endpoint", node.Host);
            Pair(w, "role", node.Leads ? "master" : "replica");
            w.Bulk("replication-offset");
            w.Integer((long)node.Offset);
            Pair(w, "health", node.IsOnline ? "online" : "fail");
        }
    }

    private static void Pair(RespWriter w, string key, string value)
    {
        w.Bulk(key);
        w.Bulk(value);
    }

    /// <summary>Writes one line per node: id, address, flags, master, pings, epoch, link state and slots.</summary>
    private static void Nodes(RespWriter w, ClusterView view)
    {
        var text = new StringBuilder();
        foreach (var node in view.Nodes)
        {
            var (role, master) = node.Leads ? ("master", "-") : ("slave", view.Leader?.Id ?? "-");
            var flags = $"{(node.IsSelf ? "myself," : "")}{role}{(node.IsOnline ? "" : ",fail")}";
            var link = node.IsOnline ? "connected" : "disconnected";
            text.Append(CultureInfo.InvariantCulture, $"{node.Id} {node.Host}:{node.Port}@{node.BusPort} ")
                .Append(CultureInfo.InvariantCulture, $"{flags} {master} 0 0 {view.Term} {link}")
                .Append(node.Leads ? $" 0-{KeySlots.Count - 1}\n" : "\n");
        }
        w.Verbatim(text.ToString());
    }

    private static void Info(RespWriter w, ClusterView view)
    {
        var served = view.Leader is null ? 0 : KeySlots.Count;
        (string Key, object Value)[] lines =
        [
            ("cluster_state", view.Leader is null ? "fail" : "ok"),
            ("cluster_slots_assigned", KeySlots.Count),
            ("cluster_slots_ok", served),
            ("cluster_slots_pfail", 0),
            ("cluster_slots_fail", KeySlots.Count - served),
            ("cluster_known_nodes", view.Nodes.Length),
            ("cluster_size", 1),
            ("cluster_current_epoch", view.Term),
            ("cluster_my_epoch", view.Term),
            ("cluster_stats_messages_sent", 0),
            ("cluster_stats_messages_received", 0),
            ("total_cluster_links_buffer_limit_exceeded", 0),
        ];
        var text = new StringBuilder();
        foreach (var (key, value) in lines)
            text.Append(CultureInfo.InvariantCulture, $"{key}:{value}\r\n");
        w.Verbatim(text.ToString());
    }
}
