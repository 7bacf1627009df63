using System.Buffers.Binary;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>Implements <c>chkpoint</c> (atomic sets of changes), which <c>xrdcp --zip-append</c> uses.</summary>
internal static class Checkpoints
{
    private const int ActionAt = 19;
    private const byte Begin = 0;
    private const byte Commit = 1;
    private const byte Query = 2;
    private const byte RollBack = 3;
    private const byte Execute = 4;

    /// <summary>Checks whether the payload is the header of a write or truncate, to be served normally.</summary>
    public static bool Wraps(Request request) =>
        request is { Code: RequestCode.Checkpoint, PayloadLength: Request.HeaderLength }
        && request.Byte(ActionAt) == Execute;

    public static async Task<Reply> AnswerAsync(Request request, ServedFile file, CancellationToken cancel)
    {
        if (file is not WrittenFile { Handle: WriteHandle handle })
            return Reply.Error(
                RootError.Unsupported,
                "checkpoints require a file that was opened for writing without an announced size"
            );
        if (request.Byte(ActionAt) == Query)
            return Limits();
        await file.LockAsync(cancel);
        try
        {
            var refusal = request.Byte(ActionAt) switch
            {
                Begin => await handle.BeginCheckpointAsync(),
                Commit => await handle.EndCheckpointAsync(counts: true),
                RollBack => await handle.EndCheckpointAsync(counts: false),
                var other => new TransferRefusal(Errno.Invalid, $"unknown checkpoint action {other}"),
            };
            return refusal is null ? Reply.Done : Reply.Error(refusal.Why, refusal.Text);
        }
        finally
        {
            file.Unlock();
        }
    }

    /// <summary>Reports a checkpoint's max size and its usage, which is 0 as old data is never overwritten.</summary>
    private static Reply Limits()
    {
        var limits = new byte[8];
        BinaryPrimitives.WriteInt32BigEndian(limits, int.MaxValue);
        return new Reply(ResponseStatus.Ok, limits);
    }
}
