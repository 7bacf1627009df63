using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Cli;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests <c>file check</c> with real data ports, while the file changes.</summary>
public sealed class FileCheckTests
{
    private const string Path = "/eos/dev/f";

    [Theory]
    [InlineData(1, Errno.None, "")]
    [InlineData(100, Errno.Busy, "is being written")]
    public async Task A_write_during_the_check_is_not_reported_as_a_mismatch(int writes, Errno expected, string text)
    {
        await using var ports = await DataPorts.StartAsync(2);
        var size = 100;
        await StoreAsync(ports, size);
        var run = new Run(new InterceptedLink(ports, async file =>
            {
                if (writes-- > 0)
                    await StoreAsync(ports, ++size);
                return file;
            }));

        Assert.Equal((int)expected, await run.Line("file", "check", Path));
        Assert.Contains(text, run.Error);
    }

    [Theory]
    [InlineData(true, Errno.Busy, "is being written")]
    [InlineData(false, Errno.Fault, "0 of 2 replicas match")]
    public async Task Longer_replicas_are_a_fault_unless_a_writer_has_the_file_open(
        bool isOpen,
        Errno expected,
        string text
    )
    {
        await using var ports = await DataPorts.StartAsync(2);
        await StoreAsync(ports, 100);
        var run = new Run(new InterceptedLink(ports, file =>
            {
                var shorter = file.File with { Content = file.File.Content with { Size = 50 } };
                return Task.FromResult(file with { File = shorter, IsBeingWritten = isOpen });
            }));

        Assert.Equal((int)expected, await run.Line("file", "check", Path));
        Assert.Contains(text, run.Error);
    }

    private static async Task StoreAsync(DataPorts ports, int size)
    {
        await ports
            .Client()
            .PutAsync(Path, new MemoryStream(HttpFiles.Bytes(1, size)), new PutOptions((ulong)size, true));
        await Eventually.True(() => ports.Ports[1].Gate.Held.IsEmpty, "the second replica is committed");
    }

    /// <summary>Passes each file record through a function on its way to the client.</summary>
    private sealed class InterceptedLink(DataPorts ports, Func<FileInformation, Task<FileInformation>> intercept)
        : IGatewayLink
    {
        public TransferSettings Transfer => ports.Transfer;

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            await foreach (var reply in ports.AskAsync(request, cancel))
                yield return reply is FileInformation file ? await intercept(WithTwoReplicas(file)) : reply;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        /// <summary>The test's data ports store two replicas, so the layout must say so too.</summary>
        private static FileInformation WithTwoReplicas(FileInformation info)
        {
            var content = info.File.Content with
            {
                Layout = LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32),
            };
            return info with { File = info.File with { Content = content } };
        }
    }
}
