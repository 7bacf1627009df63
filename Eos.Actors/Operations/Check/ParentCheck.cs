using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Compares a directory's recorded parent with the directories that list it. They differ briefly during a move, which
/// the old parent remembers until the directory has recorded the new one. A removal seals the directory first.
/// </summary>
internal sealed class ParentCheck(IOperationContext context, CheckFindings findings, OperationFacts facts)
{
    /// <summary>Checks a directory that is listed in a different parent than <paramref name="said"/>.</summary>
    public async Task CompareMisplacedAsync(TreeNode directory, Parentage said)
    {
        var holder = directory.Parent!.Id;
        if (await AskAsync(holder, directory.Id) is not { Report: not null })
            return;
        if (await AskAsync(said.Parent, directory.Id) is not { IsLeaving: false })
            return;
        if (await ReadAsync(directory.Id) == said)
            findings.AddMismatch(directory, $"records {said.Parent} as its parent, but is in {holder}");
    }

    /// <summary>Checks a directory for which the index has no entry.</summary>
    public async Task CompareNamelessAsync(DirectoryId directory)
    {
        if (await ReadAsync(directory) is not { IsSealed: false } said)
            return;
        if (await AskAsync(said.Parent, directory) is not { Report: null, IsLeaving: false })
            return;
        if (await ReadAsync(directory) == said)
            findings.AddMismatch(CheckFindings.NodeById(directory), $"has no name in its parent {said.Parent}");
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
