using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Compares the parent that a directory says it has with those that name it. They differ for a while in a move, and
/// the old parent remembers the move until the directory knows the new one. In a removal the directory is sealed first.
/// </summary>
internal sealed class ParentCheck(IOperationContext context, CheckFindings findings, OperationFacts facts)
{
    /// <summary>A directory that has a name in another one than <paramref name="said"/>.</summary>
    public async Task CompareStrangerAsync(TreeNode directory, Parentage said)
    {
        var holder = directory.Parent!.Id;
        if (
            await AskAsync(holder, directory.Id) is { Report: not null }
            && await AskAsync(said.Parent, directory.Id) is { IsLeaving: false }
            && await ReadAsync(directory.Id) == said
        )
            findings.Differs(directory, $"says that its parent is {said.Parent}, but is in {holder}");
    }

    /// <summary>A directory for which the index shows no entry.</summary>
    public async Task CompareNamelessAsync(DirectoryId directory)
    {
        if (
            await ReadAsync(directory) is { IsSealed: false } said
            && await AskAsync(said.Parent, directory) is { Report: null, IsLeaving: false }
            && await ReadAsync(directory) == said
        )
            findings.Differs(CheckFindings.Numbered(directory), $"has no name in its parent {said.Parent}");
    }

    private async Task<Parentage?> ReadAsync(DirectoryId directory) =>
        (await TotalsCheck.ReadAsync(context, directory, facts))?.Parentage;

    private async Task<ReportRead?> AskAsync(DirectoryId parent, DirectoryId child)
    {
        var question = new ReadReport(parent, facts.NewOp(), child) { InSleep = true };
        var reply = await context.AskDirectoryAsync(question);
        return reply is DirectoryProtocol.Unborn
            ? new ReportRead(parent, question.Op, null) { IsLeaving = false }
            : reply as ReportRead;
    }
}
