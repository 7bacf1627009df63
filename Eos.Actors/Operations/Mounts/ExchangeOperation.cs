using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Roster;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>`RENAME_EXCHANGE` within one directory. It needs what both renames would need.</summary>
internal sealed class ExchangeOperation(Head head, Rename request, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var trial = request with { IsExchange = false, IsTrial = true, IsExact = true, Overwrite = true };
        foreach (var rename in (Rename[])[trial, trial with { From = request.To, To = request.From }])
            if (await new RenameOperation(rename, Who, Facts).RunAsync(Context) is not Done and var refused)
                return refused;

        var (from, end) = await ParseAsync(request.From);
        var (to, otherEnd) = await ParseAsync(request.To);
        var (directory, missing) = (end ?? otherEnd) is { } failed ? new(failed) : await KnowAsync(from.Parent);
        if (missing is not null)
            return missing;
        if (Facts.Format < Levels.OfOpenState || $"{from.Parent}" != $"{to.Parent}" || RulesOf(directory) is not null)
            return Refuse(
                Errno.Invalid,
                $"{from}: names are exchanged within one directory, outside buckets with versions"
            );

        var done = await ChangeAtAsync(from.Parent, from, at => new PosixProtocol.Exchange(
            at,
            Call,
            from.Name,
            to.Name
        ));
        Facts.Cache.Forget(directory.Directory, from.Name);
        Facts.Cache.Forget(directory.Directory, to.Name);
        Facts.Cache.Forget(directory.Directory);
        return done;
    }
}
