using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Tests.Support;

/// <summary>An instance configuration without actors. Writes are visible immediately.</summary>
public sealed class InstanceInMemory
{
    public InstanceInMemory()
    {
        Configuration = new(Rows, new SystemLeases(Rows, format: () => 0));
        Store(Revision.None.Rows.Add(SystemConfiguration.FormatKey, $"{Levels.Current.Formats.Highest}"));
    }

    /// <summary>The rows of the metadata store.</summary>
    internal KeySpace Rows { get; } = new(new(new MemoryStore()), KeySpace.System);

    internal SystemConfiguration Configuration { get; }

    public InstanceState State { get; private set; } = InstanceState.Empty;

    /// <summary>The edits that led to <see cref="State"/>.</summary>
    internal ImmutableArray<RowEdit> LastEdits { get; private set; } = [];

    /// <summary>The number of rows that operations have read by a prefix.</summary>
    public long RowsRead { get; private set; }

    public void Set(string section, string key, string? value) =>
        Answer(
            new InstanceProtocol.Change(new OpId(Guid.Empty, State.Changes + 1), _ =>
                Revision.None.And(section, key, value)
            ),
            Instant.Epoch
        );

    /// <summary>Serves clients without credentials, for tests that have them as their subject.</summary>
    public void AllowAnonymous() => Set(VidBook.Section, VidBook.AnonymousKey, "on");

    /// <summary>Adds the mapping rule that gives uid 3 the role of an administrator.</summary>
    public void AddAdministrator() => Set(VidBook.Section, $"{Caller.AdminUser}:uids", $"{Caller.AdminUser}");

    public InstanceProtocol.IReply Answer(InstanceProtocol.IRequest request, Instant now)
    {
        if (request is InstanceProtocol.ReadRows read)
        {
            var values = Read(read.Prefix);
            RowsRead += values.Count;
            return new InstanceProtocol.Rows(values);
        }
        if (request is InstanceProtocol.WriteRows write)
        {
            Store(write.Rows);
            if (write.Rows.Keys.Any(row => row.StartsWith(InstanceRows.Live, StringComparison.Ordinal)))
                ReadChanges();
            return new InstanceProtocol.RowWritten();
        }
        var (error, rows) = InstanceRows.Plan(State, (InstanceProtocol.Change)request, now, 1000);
        if (error is not null)
            return new InstanceProtocol.NotChanged(error);
        if (!rows.IsEmpty)
        {
            Store(rows);
            ReadChanges();
        }
        return new InstanceProtocol.Changed(State);
    }

    private void ReadChanges()
    {
        var changes = (SystemProtocol.ConfigurationRead)Configuration.Read(InstanceRows.ChangesAfter(State));
        (State, LastEdits) = InstanceRows.Update(State, changes);
    }

    private ImmutableSortedDictionary<string, string> Read(string prefix) =>
        ((SystemProtocol.ConfigurationRead)Configuration.Read(new(prefix, null))).Values!;

    private void Store(ImmutableSortedDictionary<string, string?> rows) =>
        Configuration.Set(new(null, rows, null), default);
}
