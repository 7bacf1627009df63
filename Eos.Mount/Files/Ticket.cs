using System.Collections.Immutable;
using Eos.Wire;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>The server's proof that a user has opened a file with the given rights.</summary>
internal sealed record Ticket(Login Login, string Text, Rights Rights)
{
    private static readonly Shape<Ticket> Codec = new(
        "mount-ticket",
        (v, w) =>
        {
            w.Part(1, Login.Codec, v.Login);
            w.Text(2, v.Text);
            w.UInt(3, (ulong)v.Rights);
        },
        r => new Ticket(r.Part(1, Login.Codec), r.Text(2), (Rights)r.UInt(3))
    );

    public static readonly Shape<ImmutableArray<Ticket>> ListCodec = new(
        "mount-tickets",
        (v, w) => w.Parts(1, Codec, v),
        r => r.Parts(1, Codec)
    );
}
