using Eos.Identity;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Answers <c>statfs</c> with the quota of the user who would own a new file in a directory.</summary>
internal sealed class StatFsOperation(AskRoom request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (directory, missing) = await GetEffectiveDirectoryAsync(path);
        if (missing is not null)
            return missing;
        if (Authorize(EntryAction.Enter, directory.Path, directory.Record) is { } denied)
            return Refuse(denied, path);
        if (LayoutPolicy.FindSpace(Facts.QuestionOf(directory.Record.Attributes)).Refusal is { } bad)
            return Refuse(bad, path);

        var left = await Quota.MeasureAsync(directory);
        return new Room(Op, left.Bytes?.ToAllowance(), left.Files?.ToAllowance()) { Writable = left.Writable };
    }
}
