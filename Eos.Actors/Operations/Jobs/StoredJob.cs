using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Operations;

/// <summary>A job that somebody has asked for. It is a row in the group until it has ended.</summary>
/// <param name="Slot">A file has one job of a service in each slot.</param>
/// <param name="Text">What is wanted, in the service's words.</param>
/// <param name="Open">The open whose bytes the file had then.</param>
/// <param name="By">The request, so that its repetition is told from another one.</param>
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

    /// <summary>How often it has failed for a reason that may pass.</summary>
    public uint Tries { get; init; }

    /// <summary>The file was small then, so the job may run in a batch.</summary>
    public bool IsSmall { get; init; }

    public static bool IsOfSmall(FileRecord file) => file.Content.Size <= Capability.SmallBytes;
}
