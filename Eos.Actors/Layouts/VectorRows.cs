using System.Runtime.CompilerServices;

namespace Eos.Layouts;

/// <summary>Computes up to four rows of a matrix in one pass over the inputs.</summary>
/// <remarks>
/// Each row count has its own method, because only sums in named locals stay in registers. These methods bypass tiered
/// compilation, because a single call may run for a long time.
/// </remarks>
internal sealed unsafe class VectorRows<TVector, TField>
    where TVector : unmanaged
    where TField : IFieldVectors<TVector>
{
    public const int MaxRows = 4;

    private readonly int _firstRow;
    private readonly int _rows;
    private readonly int _inputs;

    /// <summary>Whether the first row's coefficients are all 1, so that it needs no multiplication.</summary>
    private readonly bool _beginsWithXor;

    /// <summary>The coefficient tables in order of use: by input, then by row.</summary>
    private readonly byte[] _tables;

    public VectorRows(int firstRow, byte[][] rows)
    {
        _firstRow = firstRow;
        _rows = rows.Length;
        _inputs = rows[0].Length;
        _beginsWithXor = rows[0].All(coefficient => coefficient == 1);
        _tables = new byte[_inputs * _rows * TField.TableSize];
        for (var i = 0; i < _inputs * _rows; i++)
            TField.WriteTable(rows[i % _rows][i / _rows], _tables.AsSpan(i * TField.TableSize));
    }

    /// <summary>The number of bytes per stripe that one loop iteration computes.</summary>
    public static int Step => 2 * sizeof(TVector);

    /// <summary>Computes a range of the outputs. A stripe's last step may overlap the previous one.</summary>
    /// <param name="length">The stripe length, at least <see cref="Step"/>.</param>
    public void Compute(byte** stripes, nint start, nint end, nint length)
    {
        fixed (byte* tables = _tables)
        {
            switch (_rows)
            {
                case 1 when _beginsWithXor:
                    ComputeXor(stripes, start, end, length);
                    break;
                case 1:
                    ComputeOne(stripes, tables, start, end, length);
                    break;
                case 2:
                    ComputeTwo(stripes, tables, start, end, length);
                    break;
                case 3:
                    ComputeThree(stripes, tables, start, end, length);
                    break;
                default:
                    ComputeFour(stripes, tables, start, end, length);
                    break;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeXor(byte** stripes, nint start, nint end, nint length)
    {
        var outputs = stripes + _inputs + _firstRow;
        for (var next = start; next < end; next += Step)
        {
            var at = Math.Min(next, length - Step);
            var sum = default(Sum);
            for (var i = 0; i < _inputs; i++)
                sum.Add(stripes[i] + at);
            sum.Store(outputs[0] + at);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeOne(byte** stripes, byte* tables, nint start, nint end, nint length)
    {
        var outputs = stripes + _inputs + _firstRow;
        for (var next = start; next < end; next += Step)
        {
            var at = Math.Min(next, length - Step);
            var table = tables;
            var a = default(Sum);
            for (var i = 0; i < _inputs; i++, table += TField.TableSize)
            {
                var data = new Data(stripes[i] + at);
                a.AddMultiple(data, table);
            }
            a.Store(outputs[0] + at);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeTwo(byte** stripes, byte* tables, nint start, nint end, nint length)
    {
        var outputs = stripes + _inputs + _firstRow;
        for (var next = start; next < end; next += Step)
        {
            var at = Math.Min(next, length - Step);
            var table = tables;
            var a = default(Sum);
            var b = default(Sum);
            for (var i = 0; i < _inputs; i++, table += 2 * TField.TableSize)
            {
                var data = new Data(stripes[i] + at);
                if (_beginsWithXor)
                    a.Add(stripes[i] + at);
                else
                    a.AddMultiple(data, table);
                b.AddMultiple(data, table + TField.TableSize);
            }
            a.Store(outputs[0] + at);
            b.Store(outputs[1] + at);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeThree(byte** stripes, byte* tables, nint start, nint end, nint length)
    {
        var outputs = stripes + _inputs + _firstRow;
        for (var next = start; next < end; next += Step)
        {
            var at = Math.Min(next, length - Step);
            var table = tables;
            var a = default(Sum);
            var b = default(Sum);
            var c = default(Sum);
            for (var i = 0; i < _inputs; i++, table += 3 * TField.TableSize)
            {
                var data = new Data(stripes[i] + at);
                if (_beginsWithXor)
                    a.Add(stripes[i] + at);
                else
                    a.AddMultiple(data, table);
                b.AddMultiple(data, table + TField.TableSize);
                c.AddMultiple(data, table + 2 * TField.TableSize);
            }
            a.Store(outputs[0] + at);
            b.Store(outputs[1] + at);
            c.Store(outputs[2] + at);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void ComputeFour(byte** stripes, byte* tables, nint start, nint end, nint length)
    {
        var outputs = stripes + _inputs + _firstRow;
        for (var next = start; next < end; next += Step)
        {
            var at = Math.Min(next, length - Step);
            var table = tables;
            var a = default(Sum);
            var b = default(Sum);
            var c = default(Sum);
            var d = default(Sum);
            for (var i = 0; i < _inputs; i++, table += 4 * TField.TableSize)
            {
                var data = new Data(stripes[i] + at);
                if (_beginsWithXor)
                    a.Add(stripes[i] + at);
                else
                    a.AddMultiple(data, table);
                b.AddMultiple(data, table + TField.TableSize);
                c.AddMultiple(data, table + 2 * TField.TableSize);
                d.AddMultiple(data, table + 3 * TField.TableSize);
            }
            a.Store(outputs[0] + at);
            b.Store(outputs[1] + at);
            c.Store(outputs[2] + at);
            d.Store(outputs[3] + at);
        }
    }

    /// <summary>Two adjacent vectors of an input, prepared for multiplication.</summary>
    [method: MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly struct Data(byte* address)
    {
        public readonly TVector Low1 = TField.LowPart(((TVector*)address)[0]);
        public readonly TVector High1 = TField.HighPart(((TVector*)address)[0]);
        public readonly TVector Low2 = TField.LowPart(((TVector*)address)[1]);
        public readonly TVector High2 = TField.HighPart(((TVector*)address)[1]);
    }

    /// <summary>Accumulates two adjacent vectors of an output.</summary>
    private struct Sum
    {
        private TVector _first;
        private TVector _second;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Add(byte* data)
        {
            _first = TField.Xor(_first, ((TVector*)data)[0]);
            _second = TField.Xor(_second, ((TVector*)data)[1]);
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void AddMultiple(in Data data, byte* table)
        {
            var lowTable = TField.LoadLowTable(table);
            var highTable = TField.LoadHighTable(table);
            _first = TField.Xor(_first, TField.Multiply(data.Low1, data.High1, lowTable, highTable));
            _second = TField.Xor(_second, TField.Multiply(data.Low2, data.High2, lowTable, highTable));
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly void Store(byte* output)
        {
            ((TVector*)output)[0] = _first;
            ((TVector*)output)[1] = _second;
        }
    }
}
