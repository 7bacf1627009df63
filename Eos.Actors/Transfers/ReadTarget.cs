namespace Eos.Transfers;

/// <summary>One range of a vector read: its offset, and the buffer that it fills.</summary>
internal readonly record struct ReadTarget(long At, Memory<byte> Into)
{
    public long End => At + Into.Length;
}
