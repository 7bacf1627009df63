using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Buffers the results of a tree walk and sends them to the client in parts, by size or time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TreeReport(OpId op, IOperationContext context, OperationFacts facts)
{
    /// <summary>
    /// The estimated size of a row without its strings, in bytes. The next constant estimates a record.
    /// </summary>
    private const int RowBytes = 40;
    private const int RecordBytes = 160;

    private readonly ImmutableArray<TreeRow>.Builder _rows = ImmutableArray.CreateBuilder<TreeRow>();
    private readonly ImmutableArray<TreeFault>.Builder _faults = ImmutableArray.CreateBuilder<TreeFault>();
    private Instant _sent = facts.Now;
    private ulong _failed;
    private Errno _first;
    private int _bytes;

    /// <summary>The number of entries found or processed.</summary>
    public ulong Files { get; set; }

    /// <inheritdoc cref="Files"/>
    public ulong Directories { get; set; }

    /// <summary>The path that the walk has reached.</summary>
    public string At { get; set; } = "";

    public TreeDone Done => new(op, Files, Directories, _failed, _first);

    internal bool IsDue => _bytes >= facts.Settings.WalkPart || facts.Now - _sent >= facts.Settings.WalkPause;

    public void Add(TreeRow row)
    {
        _rows.Add(row);
        _bytes += RowBytes + Encoding.UTF8.GetByteCount(row.Path) + row.Target.Length;
        if ((row.File?.Attributes ?? row.Directory?.Attributes) is not { } attributes)
            return;
        _bytes += RecordBytes;
        foreach (var (key, value) in attributes)
            _bytes += key.Length + value.Length;
    }

    public void Fail(string path, Errno why, string text) => Fail(path, new Refusal(why, text));

    internal void Fail(string path, Refusal error)
    {
        if (_failed++ == 0)
            _first = error.Why;
        _faults.Add(new TreeFault(path, error.Why, error.Text) { Reason = error.Reason });
        _bytes += RowBytes + path.Length + error.Text.Length;
    }

    /// <summary>Sends a part if enough is buffered or the send interval has elapsed.</summary>
    public Task SendIfDueAsync() => IsDue ? SendAsync() : Task.CompletedTask;

    /// <summary>Sends all buffered results.</summary>
    public Task SendAsync()
    {
        _sent = facts.Now;
        _bytes = 0;
        var rows = _rows.DrainToImmutable();
        var faults = _faults.DrainToImmutable();
        return context.SendPartAsync(new TreePart(op, default, 0, At, Files, Directories, rows, faults));
    }
}
