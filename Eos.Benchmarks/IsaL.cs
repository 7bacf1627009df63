using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Eos.Benchmarks;

/// <summary>
/// Wraps ISA-L, Intel's erasure coding library. Its speed does not depend on the coefficients, so rows of its own
/// matrix are used to measure both encoding and rebuilding.
/// </summary>
internal sealed unsafe partial class IsaL : IDisposable
{
    private const string Library = "libisal.so.2";
    private const int TableSize = 32;

    private readonly int _length;
    private readonly int _inputs;
    private readonly int _outputs;
    private readonly byte* _tables;
    private readonly byte** _addresses;

    /// <param name="stripes">Pinned buffers: the inputs, followed by the outputs.</param>
    public IsaL(Memory<byte>[] stripes, int inputs, int outputs)
    {
        _length = stripes[0].Length;
        _inputs = inputs;
        _outputs = outputs;

        _addresses = (byte**)NativeMemory.Alloc((nuint)stripes.Length, (nuint)sizeof(byte*));
        for (var i = 0; i < inputs + outputs; i++)
            _addresses[i] = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetReference(stripes[i].Span));

        var matrix = stackalloc byte[(inputs + outputs) * inputs];
        GenerateMatrix(matrix, inputs + outputs, inputs);
        _tables = (byte*)NativeMemory.AlignedAlloc((nuint)(TableSize * inputs * outputs), TableSize);
        InitializeTables(inputs, outputs, matrix + inputs * inputs, _tables);
    }

    public static bool IsInstalled { get; } = NativeLibrary.TryLoad(Library, out _);

    public void Run() => Encode(_length, _inputs, _outputs, _tables, _addresses, _addresses + _inputs);

    public void Dispose()
    {
        NativeMemory.AlignedFree(_tables);
        NativeMemory.Free(_addresses);
    }

    [LibraryImport(Library, EntryPoint = "gf_gen_cauchy1_matrix")]
    private static partial void GenerateMatrix(byte* matrix, int rows, int columns);

    [LibraryImport(Library, EntryPoint = "ec_init_tables")]
    private static partial void InitializeTables(int inputs, int outputs, byte* rows, byte* tables);

    [LibraryImport(Library, EntryPoint = "ec_encode_data")]
    private static partial void Encode(
        int length,
        int inputs,
        int outputs,
        byte* tables,
        byte** inputAddresses,
        byte** outputAddresses
    );
}
