using System.Globalization;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>macaroon PATH CAVEAT… --seconds N</c>, which issues a macaroon that acts as the caller on a path. The
/// path need not exist. The caller's permissions are checked on each use, not when it is issued.
/// </summary>
internal sealed class MacaroonOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    private const ulong MaxSeconds = 7 * 86_400;

    public static readonly AdminVerb[] Verbs =
    [
        new("macaroon", "", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new MacaroonOperation(f.Request, f.Who, facts))
        ),
    ];

    protected override async Task<IFinal> RunAsync()
    {
        var generation = TokenRules.GenerationOf(Facts.View().Configuration);
        if (generation == 0 || Facts.SigningKeys() is not { } keys)
            return Refuse(Errno.AccessDenied, "tokens are disabled: space.token.generation is 0");
        if (Caller.Token is not null)
            return Refuse(Errno.NotPermitted, "a token cannot be used to issue another token");
        if (Who.Uid is 0 or VirtualIdentity.NobodyId)
            return Refuse(Errno.NotPermitted, "macaroons require a logged-in user other than root");
        if (!ulong.TryParse(request.Options.GetValueOrDefault("seconds"), CultureInfo.InvariantCulture, out var wanted))
            return Refuse(Errno.Invalid, "the macaroon needs a lifetime in seconds");
        var (path, refused) = await ParseAsync(request.Arguments.FirstOrDefault(""));
        if (refused is not null)
            return refused;

        var seconds = Math.Min(wanted, MaxSeconds);
        var traced = await new PathTracer(request.Head, Who, Facts, Context).TraceAsync(path);
        var real = traced.ForeignLink is null ? traced.Real : path;
        var origin = new MacaroonOrigin(generation, Who.Uid, Who.Gid, $"{path}", $"{real}")
        {
            Lineage = Lineage.Derive(Who, Who.Uid, Facts.Instance()),
        };
        var text = request
            .Arguments.Skip(1)
            .Prepend(MacaroonRules.Before(Facts.Now + TimeSpan.FromSeconds(seconds)))
            .Aggregate(
                Macaroon.Create($"eos{Facts.Settings.Instance}", origin.Write(), MacaroonRules.KeyOf(keys.Current)),
                (macaroon, caveat) => macaroon.With(caveat)
            )
            .Write();
        return MacaroonRules.Open(text, keys, generation, Facts.Now).Refusal is { } useless
            ? Refuse(
                Errno.Invalid,
                useless.Why == Errno.Invalid ? "the caveats are too many or too long" : useless.Text
            )
            : new Report(Op, [AdminRecord.Empty.Add("macaroon", text).Add("seconds", seconds)], []);
    }
}
