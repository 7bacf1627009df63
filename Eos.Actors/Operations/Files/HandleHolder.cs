using System.Buffers.Text;
using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The identity that holds a file open, and the options for storing it. It is part of the handle's capability, so that
/// any gateway can authorize a commit days later, after the holder's credentials have expired.
/// </summary>
internal sealed record HandleHolder(VirtualIdentity Who)
{
    private static readonly Shape<HandleHolder> Codec = new(
        "handle-holder",
        (h, w) =>
        {
            w.Part(1, CallerWire.Shape, h.Who.Caller);
            w.Text(2, h.Who.Name);
            w.Text(3, h.Who.Host);
            w.UInt(4, (ulong)h.Who.Proof);
            w.Flag(5, h.Overwrites);
            w.Optional(6, h.Mode);
            w.Map(7, h.Options);
            w.Optional(8, h.Replaces?.Value);
            w.Part(9, CallerWire.Shape, h.Who.Principal?.Caller);
            w.Text(10, h.Who.Lineage);
        },
        r => new HandleHolder(
            new VirtualIdentity(r.Part(1, CallerWire.Shape), r.Text(2), r.Text(3), (Proof)r.UInt(4))
            {
                Lineage = r.Text(10),
                Principal = r.OptionalPart(9, CallerWire.Shape) is { } principal
                    ? new(principal, "", r.Text(3), (Proof)r.UInt(4))
                    : null,
            }
        )
        {
            Overwrites = r.Flag(5),
            Mode = (uint?)r.Optional(6),
            Options = r.Map(7),
            Replaces = r.Optional(8) is { } file ? new FileId(file) : null,
        }
    );

    public bool Overwrites { get; init; }

    /// <summary>The file that had the name at the time of the open, or null.</summary>
    public FileId? Replaces { get; init; }

    public uint? Mode { get; init; }

    public ImmutableSortedDictionary<string, string> Options { get; init; } = NoOptions;

    public string Write() => Base64Url.EncodeToString(Codec.Encode(this));

    /// <summary>Returns the handle options for a write whose data goes directly to its filesystems.</summary>
    public static HandleTerms Direct(VirtualIdentity who) =>
        new(new HandleHolder(who).Write(), IsAllOrNothing: true, IsNew: false) { IsDirect = true };

    public static HandleHolder Read(HandleTerms terms) => Codec.Decode(Base64Url.DecodeFromChars(terms.Holder));

    /// <summary>
    /// Returns the identity on whose behalf a data server sends a request. Requests through a client endpoint are
    /// rejected, because an expired capability is not valid there.
    /// </summary>
    public static Mapped Identify(HandleProtocol.IForHolder request, CapabilityKeys keys)
    {
        var claim = request.Head.Claim;
        var opened = SignedCapability.Open(request.Capability, keys, Instant.Epoch);
        var isServer = claim.Door.Length == 0 && claim.Ticket.Length == 0;
        if (isServer && request is HandleProtocol.Reopen && opened.Capability?.Snapshot is not null)
            return new Mapped(HeldFileOperation.RootIdentity, null);
        return isServer && opened.Capability?.Handle is { } terms
            ? new Mapped(Read(terms).Who, null)
            : new Mapped(
                VirtualIdentity.Nobody(claim.Host, claim.App),
                opened.Refusal
                    ?? new Refusal(
                        Errno.NotPermitted,
                        "only data servers can send requests on behalf of a file's holder"
                    )
            );
    }
}
