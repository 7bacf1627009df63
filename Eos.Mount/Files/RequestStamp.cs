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

    /// <summary>Adds what an entry's attributes depend on. Returns null if the server has not said so.</summary>
    public RequestStamp? ForAttributesOf(Entry entry) =>
        entry switch
        {
            { IsSpread: false } => this,
            { Home: 0 } => null,
            _ => this with { Dependencies = [entry.Home] },
        };

    /// <summary>Adds what the access to an entry depends on. Returns null if the server has not said so.</summary>
    public RequestStamp? ForAccessTo(Entry entry) =>
        entry switch
        {
            { IsSpread: false } => this,
            { AccessPath.IsEmpty: true } => null,
            _ => this with { Dependencies = entry.AccessPath },
        };
}
