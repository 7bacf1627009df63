namespace Eos.Layouts;

/// <summary>Multiplies a vector of stripe bytes by a coefficient, using one SIMD instruction set.</summary>
/// <remarks>
/// Data and tables are split in advance, so that rows share the data and adjacent vectors the tables.
/// </remarks>
/// <typeparam name="TVector">A vector of 16, 32 or 64 bytes.</typeparam>
internal unsafe interface IFieldVectors<TVector>
    where TVector : unmanaged
{
    static abstract bool IsSupported { get; }

    /// <summary>The size of one coefficient's table, in bytes.</summary>
    static abstract int TableSize { get; }

    static abstract void WriteTable(byte coefficient, Span<byte> table);

    static abstract TVector LoadLowTable(byte* table);
    static abstract TVector LoadHighTable(byte* table);

    static abstract TVector LowPart(TVector data);
    static abstract TVector HighPart(TVector data);

    static abstract TVector Multiply(TVector lowPart, TVector highPart, TVector lowTable, TVector highTable);
    static abstract TVector Xor(TVector a, TVector b);
}
