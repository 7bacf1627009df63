using Akka.IO;
using Akka.Streams;
using Akka.Streams.Stage;
using Eos.Client;

namespace Eos.Hosting;

/// <summary>A sink that writes its elements to one upload and commits it only if upstream completes.</summary>
internal sealed class UploadSink(Func<Task<UploadStream>> create)
    : GraphStageWithMaterializedValue<SinkShape<ByteString>, Task<Stored>>
{
    public override SinkShape<ByteString> Shape { get; } = new(new Inlet<ByteString>("EosUpload.in"));

    public override ILogicAndMaterializedValue<Task<Stored>> CreateLogicAndMaterializedValue(
        Attributes inheritedAttributes
    )
    {
        var logic = new Logic(Shape, create());
        return new LogicAndMaterializedValue<Task<Stored>>(logic, logic.FinishAsync());
    }

    private sealed class Logic : InGraphStageLogic
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Inlet<ByteString> _in;
        private readonly Task<UploadStream> _file;
        private Task _pendingOperation;

        public Logic(SinkShape<ByteString> ports, Task<UploadStream> file)
            : base(ports)
        {
            _in = ports.Inlet;
            _pendingOperation = _file = file;
            SetHandler(_in, this);
        }

        /// <summary>Commits or discards the upload once the stream has ended and the last write has finished.</summary>
        public async Task<Stored> FinishAsync()
        {
            await _ended.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var file = await _file.ConfigureAwait(false);
            try
            {
                await _pendingOperation.ConfigureAwait(false);
                await _ended.Task.ConfigureAwait(false);
                return await file.CommitAsync().ConfigureAwait(false);
            }
            finally
            {
                await file.DiscardAsync().ConfigureAwait(false);
            }
        }

        public override void PreStart() => PullAfter(_file);

        public override void OnPush() => PullAfter(WriteAsync(Grab(_in)));

        public override void OnUpstreamFinish()
        {
            _ended.TrySetResult();
            CompleteStage();
        }

        public override void OnUpstreamFailure(Exception e)
        {
            _ended.TrySetException(e);
            FailStage(e);
        }

        public override void PostStop() => _ended.TrySetException(new AbruptStageTerminationException(this));

        private async Task WriteAsync(ByteString bytes) => await (await _file).WriteAsync(bytes.ToArray());

        private void PullAfter(Task step)
        {
            _pendingOperation = step;
            var next = GetAsyncCallback<Task>(done =>
            {
                if (done.IsCompletedSuccessfully)
                    Pull(_in);
                else
                    OnUpstreamFailure(done.Exception?.InnerException ?? new OperationCanceledException());
            });
            _ = step.ContinueWith(next, TaskScheduler.Default);
        }
    }
}
