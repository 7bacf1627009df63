using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>An instance configuration without actors. Writes are visible immediately.</summary>
public sealed class InstanceInMemory
{
    private ImmutableSortedDictionary<string, string> _rows = ImmutableSortedDictionary.Create<string, string>(
        StringComparer.Ordinal
    );

    public InstanceState State { get; private set; } = InstanceState.Empty;

    public void Set(string section, string key, string? value) =>
        Answer(
            new InstanceProtocol.Change(new OpId(Guid.Empty, State.Changes + 1), _ =>
                Revision.None.And(section, key, value)
            ),
            Instant.Epoch
        );

    public InstanceProtocol.IReply Answer(InstanceProtocol.IRequest request, Instant now)
    {
        if (request is InstanceProtocol.ReadRows read)
            return new InstanceProtocol.Rows(
                _rows
                    .Where(r => r.Key.StartsWith(read.Prefix, StringComparison.Ordinal))
                    .ToImmutableSortedDictionary(StringComparer.Ordinal)
            );
        if (request is InstanceProtocol.WriteRows write)
        {
            Store(write.Rows);
            return new InstanceProtocol.RowWritten();
        }
        var change = (InstanceProtocol.Change)request;
        if (State.Recent.Contains(change.Op.ToString()))
            return new InstanceProtocol.Changed(State);
        var revision = change.Revise(State);
        if (revision.Refusal is { } refusal)
            return new InstanceProtocol.NotChanged(refusal);
        if (InstanceRows.Effective(State, revision) is { } effective)
        {
            Store(InstanceRows.Write(State, effective, change.Op, now, 1000));
            State = InstanceRows.Read(
                State.Version + 1,
                _rows
                    .Where(r => r.Key.StartsWith(InstanceRows.Live, StringComparison.Ordinal))
                    .ToImmutableSortedDictionary(StringComparer.Ordinal)
            );
        }
        return new InstanceProtocol.Changed(State);
    }

    private void Store(ImmutableSortedDictionary<string, string?> rows)
    {
        foreach (var (row, value) in rows)
            _rows = value is null ? _rows.Remove(row) : _rows.SetItem(row, value);
    }
}
