using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Applies an update to an erasure-coded file at the head. Changed stripe groups are collected in a scratch file and
/// encoded at the end; each location then updates its own stripe. Unchanged groups are read only after a truncation or
/// if the checksum type cannot be combined. Groups that were never written are holes in all stripes.
/// </summary>
internal sealed class StripeChanges : IFileChanges
{
    private const int GroupsPerBlock = BlockTable.UsualBlockSize / StripeGeometry.CellSize;

    private readonly IPeers _peers;
    private readonly TransferSettings _settings;
    private readonly Admission _to;
    private readonly ReplicaRecord _next;
    private readonly ChainGrant _before;
    private readonly StripeReader _old;
    private readonly IUpdate _scratch;
    private readonly SortedSet<long> _changedGroups = [];

    /// <summary>The offset at which the still valid part of the old data ends.</summary>
    private long _oldEnd;

    private StripeChanges(
        IPeers peers,
        TransferSettings settings,
        Admission to,
        ReplicaRecord next,
        ChainGrant before,
        StripeReader old
    )
    {
        _peers = peers;
        _settings = settings;
        _to = to;
        _next = next;
        _before = before;
        _old = old;
        _oldEnd = Length = old.Length;
        _scratch = to.Gate.Disk.BeginScratch(next.File, new OpenId(OpSource.Fresh().Next()));
        try
        {
            _scratch.TakeDraft(next.Open, Length);
        }
        catch
        {
            _scratch.Dispose();
            throw;
        }
    }

    public long Length { get; private set; }

    private LayoutId Layout => _next.Layout;

    /// <summary>The holes in the local stripe, which are also holes in all other stripes.</summary>
    private BlockHoles Holes { get; init; } = BlockHoles.None;

    private long GroupSize => StripeGeometry.Of(Layout, 0).GroupSize;

    private long OldGroups => (_oldEnd + GroupSize - 1) / GroupSize;

    /// <param name="before">A capability to read the old data at this location.</param>
    public static async Task<StripeChanges> OpenAsync(
        IPeers peers,
        TransferSettings settings,
        Admission to,
        ChainGrant before,
        Instant modified,
        CancellationToken cancel
    )
    {
        var basis = new UpdateBasis(to, settings);
        var next = await basis.PrepareAsync(modified, cancel);
        var old = await StripeReader.OpenAsync(peers, settings, to with { Grant = before }, null, cancel);
        try
        {
            return await to.Lane.RunAsync(
                () => new StripeChanges(peers, settings, to, next, before, old) { Holes = basis.Holes },
                cancel
            );
        }
        catch
        {
            await old.DisposeAsync();
            throw;
        }
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        if (at >= Length || into.IsEmpty)
            return 0;
        var group = at / GroupSize;
        var max = (int)Math.Min(into.Length, Math.Min((group + 1) * GroupSize, Length) - at);
        return IsChanged(group)
            ? await _to.Lane.RunAsync(() => _scratch.Read(into.Span[..max], at), cancel)
            : await _old.ReadAsync(into[..max], at, cancel);
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long at, CancellationToken cancel)
    {
        CheckHolesUpTo(at);
        if (at + bytes.Length > Length)
            await ResizeAsync(at + bytes.Length, cancel);
        while (!bytes.IsEmpty)
        {
            var group = at / GroupSize;
            var end = Math.Min((group + 1) * GroupSize, Length);
            var piece = bytes[..(int)Math.Min(bytes.Length, end - at)];
            if (at == group * GroupSize && at + piece.Length == end)
                _changedGroups.Add(group);
            else
                await MarkChangedAsync(group, cancel);
            await _to.Lane.RunAsync(() => _scratch.Write(piece.Span, at), CancellationToken.None);
            bytes = bytes[piece.Length..];
            at += piece.Length;
        }
    }

    public async ValueTask SetLengthAsync(long length, CancellationToken cancel)
    {
        CheckHolesUpTo(length);
        await ResizeAsync(length, cancel);
    }

    /// <summary>Enforces the hole limit, counting older holes too, so that small steps cannot bypass it.</summary>
    private void CheckHolesUpTo(long end)
    {
        var older = Holes.CountBefore(_oldEnd / GroupSize / GroupsPerBlock) * GroupsPerBlock;
        if (end > Length && HoleLimit.Applies(Layout.Checksum))
            HoleLimit.Check(end - _oldEnd + ((older - _changedGroups.Count) * GroupSize));
    }

    private async ValueTask ResizeAsync(long length, CancellationToken cancel)
    {
        if (length == Length)
            return;
        // The group at the end of the shorter length gets a new cell size, so it must be encoded again.
        var shorter = Math.Min(length, Length);
        if (shorter % GroupSize != 0)
            await MarkChangedAsync(shorter / GroupSize, cancel);
        _changedGroups.RemoveWhere(group => group * GroupSize >= length);
        _oldEnd = Math.Min(_oldEnd, length);
        await _to.Lane.Express.RunAsync(() => _scratch.SetLength(length), CancellationToken.None);
        Length = length;
    }

    public async Task<ReplicaRecord> CompleteAsync(uint appends, CancellationToken cancel)
    {
        var to = _to with { Grant = _to.Grant.WithAppends(appends) };
        var next = _next with { Appends = appends };
        await using var places = await StripeUpdateWriter.OpenAsync(_peers, _settings, to, _before, next, cancel);
        var before = _before.Capability.Content;
        var sum = new IncrementalFileChecksum(Layout.Checksum, before.Checksum, (long)(before.Size ?? 0));
        var geometry = StripeGeometry.Of(Layout, (ulong)Length);
        var code = ErasureCode.Create(Layout.Needed, Layout.Parities);
        var buffer = new byte[code.Total * StripeGeometry.CellSize];
        var older = new byte[GroupSize];
        var cells = new Memory<byte>[code.Total];
        var isCut = _oldEnd < _old.Length;
        if (isCut)
            await places.SetLengthAsync(OldGroups * StripeGeometry.CellSize, cancel);
        foreach (var number in _changedGroups)
        {
            var group = geometry.GroupAt(number * GroupSize);
            var bytes = buffer.AsMemory(0, group.Length);
            await FillAsync(bytes, group.Start, cancel);
            var oldLength = isCut ? 0 : (int)Math.Clamp(_old.Length - group.Start, 0, GroupSize);
            await ReadOldAsync(older.AsMemory(0, oldLength), group.Start, cancel);
            if (!isCut)
                sum.Replace(group.Start, older.AsSpan(0, oldLength), bytes.Span);

            buffer.AsSpan(group.Length, (group.Cell * code.Data) - group.Length).Clear();
            for (var index = 0; index < cells.Length; index++)
                cells[index] = buffer.AsMemory(index * group.Cell, group.Cell);
            code.Encode(cells);
            await places.WriteAsync(cells, group.At, cancel);
        }
        var whole = (isCut ? null : sum.Finish(Length)) ?? await ComputeFullChecksumAsync(cancel);
        await places.FinishAsync(geometry.StripeLength, ((ulong)Length, whole), cancel);
        return _next with { Size = (ulong)Length, Checksum = whole, Stripe = null };
    }

    public async ValueTask DisposeAsync()
    {
        await _to.Lane.CloseAsync(_scratch);
        await _old.DisposeAsync();
    }

    private bool IsChanged(long group) => group * GroupSize >= _oldEnd || _changedGroups.Contains(group);

    /// <summary>Returns the number of bytes from the start of a group that are known to be zero.</summary>
    private long CountZerosFrom(long group)
    {
        var block = group / GroupsPerBlock;
        var end = group >= OldGroups ? (Length / GroupSize) + 1 : (block + Holes.CountFrom(block)) * GroupsPerBlock;
        if (end <= group || _changedGroups.Contains(group))
            return 0;
        var next = _changedGroups.GetViewBetween(group, end - 1).Min; // Min is 0 if the view is empty.
        return Math.Min((next > group ? next : end) * GroupSize, Length) - (group * GroupSize);
    }

    /// <summary>Marks a group as changed, first copying its old data to the scratch file if needed.</summary>
    private async ValueTask MarkChangedAsync(long group, CancellationToken cancel)
    {
        if (IsChanged(group))
        {
            _changedGroups.Add(group);
            return;
        }
        var start = group * GroupSize;
        var bytes = new byte[Math.Min(GroupSize, _oldEnd - start)];
        await ReadOldAsync(bytes, start, cancel);
        await _to.Lane.RunAsync(() => _scratch.Write(bytes, start), CancellationToken.None);
        _changedGroups.Add(group);
    }

    private async ValueTask ReadOldAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        for (var done = 0; done < into.Length; )
            done += await _old.ReadAsync(into[done..], at + done, cancel);
    }

    private async ValueTask FillAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        for (var done = 0; done < into.Length; )
            done += await ReadAsync(into[done..], at + done, cancel);
    }

    private async Task<Checksum> ComputeFullChecksumAsync(CancellationToken cancel)
    {
        var type = Layout.Checksum;
        var joins = ChecksumJoiner.Joins(type);
        var joiner = new ChecksumJoiner(type);
        var joined = ChecksumJoiner.Empty(type);
        using var whole = ChecksumStream.Create(joins ? ChecksumType.None : type);
        var buffer = new byte[GroupSize];
        for (var at = 0L; at < Length && type != ChecksumType.None; )
        {
            var zeros = CountZerosFrom(at / GroupSize);
            var bytes = buffer.AsMemory(0, zeros > 0 ? 0 : (int)Math.Min(GroupSize, Length - at));
            await FillAsync(bytes, at, cancel);
            whole.AppendZeros(zeros);
            whole.Append(bytes.Span);
            if (joins)
                joined =
                    zeros > 0
                        ? joiner.JoinZeros(joined, zeros)
                        : joiner.Join(joined, ChecksumStream.ComputeNumber(type, bytes.Span), bytes.Length);
            at += zeros + bytes.Length;
        }
        return joins ? ChecksumStream.FromNumber(type, joined) : whole.FinishValue();
    }
}
