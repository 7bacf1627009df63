using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Buffers findings about directories for the report. A check by slots has only directory ids, so a path is resolved
/// only when there is a finding.
/// </summary>
/// <param name="findPath">Returns a directory's path, or null if it is unreachable.</param>
internal sealed class CheckFindings(TreeReport report, Func<DirectoryId, Task<EosPath?>> findPath)
{
    private readonly Queue<(TreeNode Directory, string? Fault)> _found = new();

    /// <summary>Returns a node for a directory whose path is unknown.</summary>
    public static TreeNode NodeById(DirectoryId id) => new($"cxid:{id}", 0, id, null, null);

    public void AddMismatch(TreeNode directory, string text) => _found.Enqueue((directory, text));

    /// <summary>Records that a directory's totals are still propagating, which is not an error.</summary>
    public void AddUnsettled(TreeNode directory) => _found.Enqueue((directory, null));

    /// <summary>Reports the findings. This reads index rows, so call it only from the operation's main flow.</summary>
    public async Task ReportAsync()
    {
        while (_found.TryDequeue(out var found))
        {
            var path = await PathOfAsync(found.Directory);
            if (found.Fault is null)
                report.Add(new TreeRow(path, EntryKind.Directory, ""));
            else
                report.Fail(path, Errno.BadMessage, $"{path}: {found.Fault}");
        }
    }

    private async Task<string> PathOfAsync(TreeNode directory)
    {
        if (directory.Path.StartsWith('/'))
            return directory.Path;
        if (directory.Parent is not { } parent)
            return (await findPath(directory.Id))?.ToString() ?? directory.Path;

        return (await findPath(parent.Id))?.Child(directory.Entry!.Name).ToString() ?? directory.Path;
    }
}
