using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Looks at every entry of the namespace, and has the sums of each directory compared when it leaves it. Each entry
/// goes to <paramref name="row"/>, for what it is worth in the indexes.
/// </summary>
public sealed class CheckVisitor(
    IOperationContext context,
    TreeReport report,
    OperationFacts facts,
    Action<DirectoryId, DirectoryEntry> row
) : ITreeVisitor
{
    /// <summary>Directories whose sums are being compared.</summary>
    private const int MostOpen = 256;

    private readonly TotalsCheck _totals = new(context, report, facts);
    private readonly Dictionary<TreeNode, (OwnSums Sums, string Last)> _open = [];
    private readonly Queue<Task> _checks = new();

    /// <summary>The rows of the entries that were handed on; null: the caller compares them.</summary>
    internal IndexCheck? Rows { get; init; }

    public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

    public void Enter(TreeNode directory)
    {
        report.At = directory.Path;
        report.Directories++;
        if (directory.Parent is { } parent && directory.Self is { } self && self.Parent != parent.Id)
            Differs(directory, $"says that its parent is {self.Parent}, but is in {parent.Id}");
    }

    public void File(TreeNode directory, FileEntry file)
    {
        report.At = directory.PathOf(file.Name);
        report.Files++;
        Count(directory, file);
    }

    /// <summary>A sub-directory is met: before the walk goes into it.</summary>
    public void Child(TreeNode directory, ChildEntry child) => Count(directory, child);

    public void Leave(TreeNode directory) =>
        _checks.Enqueue(_totals.RunAsync(directory, _open.Remove(directory, out var open) ? open.Sums : OwnSums.None));

    void ITreeVisitor.Lose(TreeNode directory) => _open.Remove(directory);

    public void Fail(TreeNode directory, Refusal why) => Differs(directory, $"can't be read: {why.Text}");

    /// <summary>A part says where a later run goes on, so all before that place is compared first.</summary>
    public async Task PauseAsync()
    {
        await CompareAsync(MostOpen);
        if (!report.IsDue && Rows is not { IsFull: true })
            return;

        await CompareAsync(mostOpen: 0);
        await (Rows?.CompareEntriesAsync() ?? Task.CompletedTask);
        await report.SendAsync();
    }

    /// <summary>Waits while the sums of more than so many directories are being compared.</summary>
    public async Task CompareAsync(int mostOpen)
    {
        while (_checks.TryPeek(out var check) && (check.IsCompleted || _checks.Count > mostOpen))
            await _checks.Dequeue();
    }

    private void Count(TreeNode directory, DirectoryEntry entry)
    {
        row(directory.Id, entry);
        var (sums, last) = _open.GetValueOrDefault(directory, (OwnSums.None, ""));
        if (NameOrder.Instance.Compare(last, entry.Name) >= 0)
            Differs(directory, $"has '{entry.Name}' after '{last}'");
        _open[directory] = (sums.With(entry), entry.Name);
    }

    private void Differs(TreeNode directory, string text) =>
        report.Fail(directory.Path, Errno.BadMessage, $"{directory.Path}: {text}");
}
