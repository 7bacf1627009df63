using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>The server's proof that a user has opened a file with the given rights.</summary>
[Wire("mount-ticket")]
internal sealed partial record Ticket([Field(1)] Login Login, [Field(2)] string Text, [Field(3)] Rights Rights)
{
    // The lambdas run only after the generated Codec has been initialized.
    public static readonly Shape<ImmutableArray<Ticket>> ListCodec = new(
        "mount-tickets",
        (v, w) => w.Parts(1, Codec!, v),
        r => r.Parts(1, Codec!)
    );
}
