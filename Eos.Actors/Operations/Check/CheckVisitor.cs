using System.ComponentModel;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Visits every entry of a walk, and compares each directory with its entries and subdirectories.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CheckVisitor : ITreeVisitor
{
    /// <summary>The max number of running comparisons, and of their outstanding queries.</summary>
    private const int MaxOpen = 256;

    private readonly IOperationContext _context;
    private readonly TreeReport _report;
    private readonly CheckFindings _findings;
    private readonly Action<DirectoryId, DirectoryEntry> _row;
    private readonly TotalsCheck _totals;
    private readonly ChildrenCheck _children;
    private readonly LinkCheck _links;
    private readonly Dictionary<TreeNode, (OwnSums Sums, string Last)> _open = [];
    private readonly Dictionary<TreeNode, List<ChildEntry>> _uncompared = [];
    private readonly Queue<Task> _checks = new();

    /// <param name="row">Receives each entry, to compare it with its index rows.</param>
    public CheckVisitor(
        IOperationContext context,
        TreeReport report,
        OperationFacts facts,
        Action<DirectoryId, DirectoryEntry> row
    )
        : this(context, report, facts, row, new CheckFindings(report, _ => Task.FromResult<EosPath?>(null))) { }

    internal CheckVisitor(
        IOperationContext context,
        TreeReport report,
        OperationFacts facts,
        Action<DirectoryId, DirectoryEntry> row,
        CheckFindings findings
    )
    {
        _context = context;
        _report = report;
        _findings = findings;
        _row = row;
        _totals = new TotalsCheck(context, findings, facts);
        _children = new ChildrenCheck(context, findings, facts);
        _links = new LinkCheck(context, findings, facts);
    }

    /// <summary>The check of the visited entries' index rows, or null if the caller compares them.</summary>
    internal IndexCheck? Rows { get; init; }

    public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

    public void Enter(TreeNode directory)
    {
        _report.At = directory.Path;
        _report.Directories++;
    }

    public void File(TreeNode directory, FileEntry file)
    {
        _report.At = directory.PathOf(file.Name);
        _report.Files++;
        Count(directory, file);
    }

    /// <summary>Counts a subdirectory before the walk descends into it.</summary>
    public void Child(TreeNode directory, ChildEntry child) => Count(directory, child);

    public void Leave(TreeNode directory)
    {
        _checks.Enqueue(_totals.RunAsync(directory, _open.Remove(directory, out var open) ? open.Sums : OwnSums.None));
        CompareChildren(directory);
    }

    void ITreeVisitor.Lose(TreeNode directory)
    {
        _open.Remove(directory);
        _uncompared.Remove(directory);
    }

    public void Fail(TreeNode directory, Refusal why) => _findings.AddMismatch(directory, $"can't be read: {why.Text}");

    /// <summary>
    /// Sends a partial report if one is due. It carries the resume position, so earlier comparisons finish first.
    /// </summary>
    public async Task PauseAsync()
    {
        await CompareAsync(MaxOpen);
        if (!_report.IsDue && Rows is not { IsFull: true })
            return;

        await CompareAsync(mostOpen: 0);
        await (Rows?.CompareEntriesAsync() ?? Task.CompletedTask);
        await _report.SendAsync();
    }

    /// <summary>Waits until at most <paramref name="mostOpen"/> comparisons are running.</summary>
    public async Task CompareAsync(int mostOpen)
    {
        if (mostOpen == 0)
            _uncompared.Keys.ToList().ForEach(CompareChildren);
        while (
            _checks.TryPeek(out var check)
            && (check.IsCompleted || _checks.Count > mostOpen || _context.OpenQuestions > MaxOpen)
        )
            await _checks.Dequeue();
        await _findings.ReportAsync();
    }

    /// <summary>Processes the next entry of a directory.</summary>
    internal void Count(TreeNode directory, DirectoryEntry entry)
    {
        _row(directory.Id, entry);
        var (sums, last) = _open.GetValueOrDefault(directory, (OwnSums.None, ""));
        if (NameOrder.Instance.Compare(last, entry.Name) >= 0)
            _findings.AddMismatch(directory, $"has '{entry.Name}' after '{last}', which is out of order");
        _open[directory] = (sums.With(entry), entry.Name);
        if (entry is FileEntry { File.IsHardLink: true } link)
            _checks.Enqueue(_links.RunAsync(directory, link));
        if (entry is not ChildEntry child)
            return;

        if (!_uncompared.TryGetValue(directory, out var children))
            _uncompared[directory] = children = [];
        children.Add(child);
        if (children.Count == EntryPages.MaxEntries)
            CompareChildren(directory);
    }

    private void CompareChildren(TreeNode directory)
    {
        if (_uncompared.Remove(directory, out var children))
            _checks.Enqueue(_children.RunAsync(directory, children));
    }
}
