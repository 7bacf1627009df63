using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Eos.Cli.Sync;

/// <summary>
/// An S3 client that reaches keys with a leading slash, which the SDK signs but leaves out of the URL.
/// </summary>
internal class ExactKeyS3Client(AWSCredentials credentials, AmazonS3Config config) : AmazonS3Client(credentials, config)
{
    public AWSCredentials Identity { get; } = credentials;

    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.AddHandlerAfter<Signer>(new LeadingSlashHandler());
    }

    private sealed class LeadingSlashHandler : PipelineHandler
    {
        private const string KeyResource = "{Key+}";

        public override async Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            var resources = executionContext.RequestContext.Request.PathResources;
            if (!resources.TryGetValue(KeyResource, out var key) || !key.StartsWith('/'))
                return await base.InvokeAsync<T>(executionContext);

            resources[KeyResource] = $"/{key}";
            try
            {
                return await base.InvokeAsync<T>(executionContext);
            }
            finally
            {
                resources[KeyResource] = key; // A retry is signed again.
            }
        }
    }
}
