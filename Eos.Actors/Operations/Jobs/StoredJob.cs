using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>An explicitly requested job, kept in the metadata store until it ends.</summary>
/// <param name="Slot">Distinguishes a file's jobs: a service has at most one job per file and slot.</param>
/// <param name="Text">The job's arguments, in a format that the service defines.</param>
/// <param name="Open">The open that had written the file's contents when the job was queued.</param>
/// <param name="By">The id of the request, which distinguishes a retry from a new request.</param>
[Wire("stored-job")]
internal sealed partial record StoredJob(
    [Field(1)] FileId File,
    [Field(2)] string Slot,
    [Field(3)] string Text,
    [Field(4)] OpenId Open,
    [Field(5)] OpId By
)
{
    /// <summary>The number of times that the job has failed with a transient error.</summary>
    [Field(6)]
    public uint Tries { get; init; }

    /// <summary>Whether the file was small when queued, so that the job may run in a batch.</summary>
    [Field(7)]
    public bool IsSmall { get; init; }

    public static bool IsOfSmall(FileRecord file) => file.Content.Size <= Capability.SmallBytes;
}
