using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary>Drafts in memory: it fails any call, also midway, fills up, flips bytes, and loses power.</summary>
internal sealed class SimShelf(Chances chances, IClock clock) : IDraftShelf
{
    private readonly OrderedDictionary<string, SimFile> _files = [];
    private int _boots;

    public Guid Boot => new(_boots, 0, 0, new byte[8]);

    public ulong Room { get; set; } = ulong.MaxValue;

    /// <summary>The chance of each call to fail.</summary>
    public double Failing { get; set; }

    public IDraftFile Create(string name)
    {
        MayFail();
        return _files[name] = new SimFile(this) { Changed = clock.Now };
    }

    public IDraftFile? Open(string name) => _files.GetValueOrDefault(name);

    public IReadOnlyList<(string Name, Instant Changed)> List() => [.. _files.Select(f => (f.Key, f.Value.Changed))];

    public void Touch(string name) => _files[name].Changed = clock.Now;

    public void Remove(string name) => _files.Remove(name);

    /// <summary>Nothing was synced: any end of each file is gone.</summary>
    public void CutPower()
    {
        _boots++;
        foreach (var file in _files.Values)
            file.Cut(chances.Below(file.Bytes.Count + 1));
    }

    public void Flip(string name)
    {
        if (_files.GetValueOrDefault(name) is { Bytes: var bytes })
            bytes[bytes.Count - 1 - chances.Below(Math.Min(bytes.Count, 60))] ^= 0x20;
    }

    private void MayFail()
    {
        if (chances.Of(Failing))
            throw new DiskFault(chances.Of(0.5) ? Errno.InputOutput : Errno.NoSpace, "the simulated disk fails");
    }

    private sealed class SimFile(SimShelf shelf) : IDraftFile
    {
        public List<byte> Bytes { get; } = [];

        public Instant Changed { get; set; }

        public bool TryRead(Span<byte> into, long at)
        {
            shelf.MayFail();
            if (at + into.Length > Bytes.Count)
                return false;
            Bytes.GetRange((int)at, into.Length).CopyTo(into);
            return true;
        }

        public void Write(ReadOnlyMemory<byte> head, ReadOnlyMemory<byte> body, long at)
        {
            Changed = shelf.Now;
            shelf.MayFail();
            new FileChange(at, head.ToArray()).ApplyTo(Bytes);
            shelf.MayFail();
            new FileChange(at + head.Length, body.ToArray()).ApplyTo(Bytes);
        }

        public void Cut(long length) => new FileChange(length, null).ApplyTo(Bytes);

        public bool Reserve(long at, long length) => false;

        public void Free(long at, long length) => new FileChange(at, new byte[length]).ApplyTo(Bytes);

        public void Dispose() { }
    }

    private Instant Now => clock.Now;
}

/// <summary>Bytes at an offset; without them, a new length.</summary>
internal sealed record FileChange(long At, byte[]? Bytes)
{
    public void ApplyTo(List<byte> file)
    {
        if (Bytes is [])
            return;
        var end = (int)At + (Bytes?.Length ?? 0);
        if (Bytes is null && end < file.Count)
            file.RemoveRange(end, file.Count - end);
        file.AddRange(new byte[Math.Max(0, end - file.Count)]);
        for (var i = 0; i < Bytes?.Length; i++)
            file[(int)At + i] = Bytes[i];
    }
}
