using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// The commands that administer the Raft group and this node's member. They are executed by
/// <see cref="IGroup.AdministerAsync"/>.
/// </summary>
internal static class AdminCommands
{
    public static readonly EndpointCommand[] All =
    [
        Create("raft-info", Arity.Between(1, 2)),
        Create("raft-leader-info", Arity.Exactly(1)),
        Create("raft-add-observer", Arity.Exactly(2)),
        Create("raft-promote-observer", Arity.Exactly(2)),
        Create("raft-demote-to-observer", Arity.Exactly(2)),
        Create("raft-remove-member", Arity.Exactly(2)),
        Create("raft-attempt-coup", Arity.Exactly(1)),
        Create("raft-fetch", Arity.Between(2, 3)),
        Create("raft-fetch-last", Arity.Between(2, 3)),
        Create("raft-journal-scan", Arity.AtLeast(2)),
        Create("raft-checkpoint", Arity.Exactly(2)),
        Create("quarkdb-checkpoint", Arity.Exactly(2)),
        Create("quarkdb-verify-checksum", Arity.Exactly(1)),
        Create("quarkdb-manual-compaction", Arity.Exactly(1)),
        Create("raft-set-fsync-policy", Arity.Exactly(2)),
        Create("quarkdb-info", Arity.Exactly(1)),
        Create("quarkdb-version", Arity.Exactly(1)),
        Create("quarkdb-health", Arity.Exactly(1)),
    ];

    private static EndpointCommand Create(string name, Arity arity) =>
        new(name, arity, "raft", (s, r) => new AdminTurn(s.Server.Group, r, s.Connection));
}
