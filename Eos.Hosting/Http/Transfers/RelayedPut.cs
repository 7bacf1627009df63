using System.Buffers;
using Eos.Client;
using Eos.Identity;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Stores the body of a PUT whose client cannot be redirected, and responds as a data port would.</summary>
internal static class RelayedPut
{
    /// <param name="timeout">How long the client may pause.</param>
    public static async Task RunAsync(NamespaceCall call, PutOptions options, TimeSpan timeout)
    {
        await using var body = new Body(call.Http, UploadHeaders.ReadDeclared(call.Request, options.Size), timeout);
        var isOpen = false;
        options = options with
        {
            Size = body.Size,
            Replay = 0,
            OnOpened = () => isOpen = true,

            // A client that waits expects errors first. Memory is charged by address, as the uid would cost a request.
            MayBuffer = size =>
                call is { MayBeRepeated: false, Request.Headers.Expect.Count: 0 }
                && BufferedBody.TryReserveUpload(call.Http, VirtualIdentity.NobodyId, size),
        };
        try
        {
            var upload = new Upload(new Target(call));
            UploadEndpoint.Answer(call.Response, await upload.RunAsync(body, options, null, call.Cancel));
            FileHeaders.WriteOwnCloudSum(call.Response);
        }
        catch (Exception failure)
            when ((isOpen || body.HasFailed) && DataEndpoint.ToTransferError(failure, call.Http) is { } error)
        {
            var isOfServer = error.Why is Errno.TimedOut or Errno.Communication && !body.HasFailed;
            var why = isOfServer ? Errno.TryAgain : error.Why;
            await HttpFailure.WriteRawErrorAsync(call.Http, error with { Why = why, Failed = null });
        }
    }

    /// <summary>Creates missing parents for Rucio, which takes 409 for an existing file.</summary>
    private sealed class Target(NamespaceCall call) : UploadTarget(call.Client, call.Path)
    {
        private bool _needsParents;

        public override async ValueTask<(string Path, PutOptions Options)> ResolveAsync(
            PutOptions options,
            CancellationToken cancel
        )
        {
            if (_needsParents)
                await Client.MakeDirectoryAsync(NamespaceCall.ParentOf(call.Path), parents: true, cancel: cancel);
            return (call.Path, options);
        }

        public override bool TryRecover(EosException error)
        {
            if (_needsParents || error.Why != Errno.NoEntry || !call.MayBeRucioUpload)
                return false;
            _needsParents = true;
            return true;
        }
    }

    /// <summary>Verifies a body at its end, which an upload awaits before it sends the last bytes.</summary>
    private sealed class Body(HttpContext http, UploadChecks checks, TimeSpan timeout) : ForwardStream
    {
        private readonly ChecksumSet _sums = new(checks.Sums);
        private ulong _size;
        private bool _hasEnded;

        public ulong? Size => checks.Size;

        /// <summary>Whether the latest read has failed or is still waiting for the client.</summary>
        public bool HasFailed { get; private set; }

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            if (_hasEnded)
                return 0;

            HasFailed = true;
            using var reader = new IdleTimeoutReader(http.Request.BodyReader, timeout, cancellationToken);
            var received = (await reader.ReadAsync()).Buffer;
            var count = (int)Math.Min(received.Length, buffer.Length);
            received.Slice(0, count).CopyTo(buffer.Span);
            _hasEnded = received.IsEmpty;
            reader.AdvanceTo(received.GetPosition(count));
            _sums.Append(buffer.Span[..count]);
            _size += (ulong)count;
            if (_hasEnded && _sums.Finish() is var computed)
                checks.Compare(_size, type => computed[type], minSize: 0);
            HasFailed = false;
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            _sums.Dispose();
            base.Dispose(disposing);
        }
    }
}
