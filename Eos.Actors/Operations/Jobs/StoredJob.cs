using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Operations;

/// <summary>An explicitly requested job, kept in the metadata store until it ends.</summary>
/// <param name="Slot">Distinguishes a file's jobs: a service has at most one job per file and slot.</param>
/// <param name="Text">The job's arguments, in a format that the service defines.</param>
/// <param name="Open">The open that had written the file's contents when the job was queued.</param>
/// <param name="By">The id of the request, which distinguishes a retry from a new request.</param>
internal sealed record StoredJob(FileId File, string Slot, string Text, OpenId Open, OpId By)
{
    public static readonly Shape<StoredJob> Codec = new(
        "stored-job",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.Text(2, v.Slot);
            w.Text(3, v.Text);
            w.Value(4, KernelShapes.Open, v.Open);
            w.Value(5, KernelShapes.Op, v.By);
            w.UInt(6, v.Tries);
            w.Flag(7, v.IsSmall);
        },
        r => new StoredJob(
            new FileId(r.UInt(1)),
            r.Text(2),
            r.Text(3),
            r.Part(4, KernelShapes.Open),
            r.Part(5, KernelShapes.Op)
        )
        {
            Tries = r.UInt32(6),
            IsSmall = r.Flag(7),
        }
    );

    /// <summary>The number of times that the job has failed with a transient error.</summary>
    public uint Tries { get; init; }

    /// <summary>Whether the file was small when queued, so that the job may run in a batch.</summary>
    public bool IsSmall { get; init; }

    public static bool IsOfSmall(FileRecord file) => file.Content.Size <= Capability.SmallBytes;
}
