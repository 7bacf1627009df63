using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Checks whether the caller may upload to a path, without opening anything. For an upload of unknown size that has
/// reached its end, it also reserves the quota.
/// </summary>
internal sealed class TrialWriteOperation(EosPath path, OpenWrite request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((real, found), end) = await LookUpInParentAsync(path, follow: true);
        if (end is not null)
            return end;
        var action = found.Entry is null ? EntryAction.Create : EntryAction.Write;
        if (Authorize(action, real, found.Self, found.Entry) is { } denied)
            return Refuse(denied, path);
        if (ReservedNames.CheckWrite(real) is { } reserved)
            return Refuse(reserved);
        return found.Entry switch
        {
            ChildEntry => Refuse(Errno.IsADirectory, $"{path}: is a directory"),
            not null when !request.Overwrite => Refuse(Errno.Exists, $"{path}: file exists"),
            _ when request.Intent.FinalSize > 0 => await ReserveQuotaAsync(real),
            _ => new Done(Op),
        };
    }

    private async Task<IFinal> ReserveQuotaAsync(EosPath real)
    {
        var (directory, missing) = await GetEffectiveDirectoryAsync(real.Parent);
        if (missing is not null)
            return missing;

        var (options, _) = RequestOptions.Parse(request.Options);
        var question = Facts.QuestionOf(directory.Record.Attributes) with { Asked = options, MayPass = Who.IsSudoer };
        var choice = LayoutPolicy.FindSpace(question).Choice;
        var keepsOld =
            PlanRemoval(new Removal.ByUpload(directory.Record, options.Versions)) is EntryFate.Version
            || BucketRulesOf(directory) is { IsEnabled: true };

        // The open has counted the file already.
        var (exceeded, _) = await Quota.AskQuotaAsync(
            directory,
            choice.Space,
            choice.Layout.PhysicalOf(request.Intent.FinalSize),
            real.Name,
            replaces: request.Overwrite && !keepsOld,
            files: 0,
            reserves: true
        );
        return exceeded is null ? new Done(Op) : Refuse(exceeded, path);
    }
}
