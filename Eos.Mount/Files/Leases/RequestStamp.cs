using System.Collections.Immutable;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Records who sent a request and when, which determines the age of its response.</summary>
/// <param name="Tick">The logical time, from <see cref="NodeTable.Tick"/>.</param>
internal sealed record RequestStamp(EosClient Caller, long Tick, Instant SentAt)
{
    /// <summary>Further directories on which the response depends, such as the home of a hard-linked file.</summary>
    public ImmutableArray<ulong> Dependencies { get; init; } = [];

    /// <summary>The logical time up to which the response reflects this mount's own changes.</summary>
    public long OwnTick { get; init; } = Tick;

    /// <summary>The only name in its directory that the response is used for, or null if it is used for all.</summary>
    public string? Name { get; init; }

    /// <summary>The <see cref="Node.InodeOf"/> on whose state the response depends, or 0.</summary>
    public ulong Inode { get; init; }

    /// <param name="name">The name, or empty for only the permissions of the directory.</param>
    public RequestStamp ForName(string name) => this with { Name = name };

    /// <summary>Adds what an entry's attributes depend on. Returns null if the server has not said so.</summary>
    public RequestStamp? ForAttributesOf(Entry entry) =>
        entry switch
        {
            { IsSpread: false } => this with { Inode = Node.InodeOf(entry) },
            { Home: 0 } => null,
            _ => this with { Inode = Node.InodeOf(entry), Dependencies = [entry.Home] },
        };

    /// <summary>Adds what the access to an entry depends on. Returns null if the server has not said so.</summary>
    public RequestStamp? ForAccessTo(Entry entry) =>
        entry switch
        {
            { Kind: EntryKind.Directory } => this, // A change of its permissions ends its lease.
            { IsSpread: false } => this with { Inode = Node.InodeOf(entry) },
            { AccessPath.IsEmpty: true } => null,
            _ => this with { Inode = Node.InodeOf(entry), Dependencies = entry.AccessPath },
        };
}
