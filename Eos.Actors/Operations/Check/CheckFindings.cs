using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// What was found about directories, until it goes into the report. A check by slots knows directories by number,
/// and looks for a path only when there is something to say.
/// </summary>
/// <param name="findPath">Null: no way leads to it.</param>
internal sealed class CheckFindings(TreeReport report, Func<DirectoryId, Task<EosPath?>> findPath)
{
    private readonly Queue<(TreeNode Directory, string? Fault)> _found = new();

    /// <summary>A directory whose path is not known.</summary>
    public static TreeNode Numbered(DirectoryId id) => new($"cxid:{id}", 0, id, null, null);

    public void Differs(TreeNode directory, string text) => _found.Enqueue((directory, text));

    /// <summary>Its totals are on their way, which is no fault.</summary>
    public void Unsettled(TreeNode directory) => _found.Enqueue((directory, null));

    /// <summary>Reads rows, so only the main line of the operation may call it.</summary>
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
