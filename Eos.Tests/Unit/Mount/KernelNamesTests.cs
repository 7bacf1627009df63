using System.Buffers;
using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using Microsoft.Win32.SafeHandles;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests the kernel's one retry of an open of a file with the two names <c>a</c> and <c>b</c>.</summary>
public sealed class KernelNamesTests
{
    private const int HeaderLength = 40,
        OpcodeOffset = 4,
        ThreadOffset = 32;

    private readonly NodeTable _nodes = new(new Status(default, "/eos", EntryOf(EntryKind.Directory, 7)));
    private SafeFileHandle? _journalFile;
    private Eos.Mount.RestartJournal _journal = null!;
    private KernelNames _names = null!;

    public KernelNamesTests() => StartWorker();

    [Theory]
    [InlineData(nameof(Opcode.Release))]
    [InlineData(nameof(Opcode.ReleaseDirectory))]
    [InlineData(nameof(Opcode.Read))]
    [InlineData(nameof(Opcode.Write))]
    public void A_late_response_to_a_background_request_of_the_thread_does_not_end_its_retry(string opcode)
    {
        var file = LookUp("a");
        LookUp("b");
        Assert.Equal(Errno.Stale, Open(file));

        using var late = RequestOf(Enum.Parse<Opcode>(opcode));
        _names.OnResponse(late, Errno.None);
        LookUp("a");

        Assert.Equal(Errno.None, Open(file));
        Assert.Null(_names.RetryOf(late));
    }

    [Fact]
    public void The_next_worker_continues_a_retry_unless_it_has_ended()
    {
        var file = LookUp("a");
        LookUp("b");
        Assert.Equal(Errno.Stale, Open(file));

        StartWorker();
        LookUp("a");
        Assert.Equal(Errno.None, Open(file));

        StartWorker();
        LookUp("b");
        Assert.Equal(Errno.Stale, Open(file));
    }

    private static Entry EntryOf(EntryKind kind, ulong id) =>
        (Entry)Samples.Of(typeof(Entry), new Random(1)) with
        {
            Kind = kind,
            Id = id,
            Origin = default,
            OtherLinks = 1,
        };

    private static FuseRequest RequestOf(Opcode opcode)
    {
        var bytes = ArrayPool<byte>.Shared.Rent(HeaderLength);
        BitConverter.TryWriteBytes(bytes.AsSpan(OpcodeOffset), (uint)opcode);
        BitConverter.TryWriteBytes(bytes.AsSpan(ThreadOffset), 4711u);
        return new(null!, bytes, HeaderLength);
    }

    private void StartWorker()
    {
        _journal = new(_journalFile, file => _journalFile = file);
        _names = new(null!, _journal, TimeSpan.FromMinutes(1), BootClock.Instance, (_, _) => { }, _ => false);
        _nodes.OnNameChanged = _names.OnNameChanged;
    }

    private Node LookUp(string name) => _nodes.Add(_nodes.Root, name, EntryOf(EntryKind.File, 1), _nodes.Tick());

    private Errno Open(Node file)
    {
        using var request = RequestOf(Opcode.Open);
        request.Caller = new EosClient(null!, Claim.Nobody);
        var error = Record.Exception(() => _names.ThrowIfStale(file, request)) is EosException stale
            ? stale.Why
            : Errno.None;
        _names.OnResponse(request, error);
        _journal.Save();
        return error;
    }
}
