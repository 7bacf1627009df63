namespace Eos.Layouts;

/// <summary>Builds an erasure code's matrices. A row holds the input coefficients of one output stripe.</summary>
internal static class CodeMatrix
{
    /// <summary>
    /// Returns the matrix of parity rows and data columns. Stored stripes depend on it, so it must never change.
    /// </summary>
    /// <remarks>
    /// It is a Cauchy matrix, 1 / (x + y), so any <c>data</c> stripes can rebuild the others. Scaling the columns keeps
    /// this property and makes the first row all ones, so the first parity is the XOR of the data.
    /// </remarks>
    public static byte[][] ForParity(int data, int parity)
    {
        var rows = new byte[parity][];
        for (var row = 0; row < parity; row++)
        {
            rows[row] = new byte[data];
            for (var column = 0; column < data; column++)
            {
                var cauchy = GaloisField.Inverse((byte)((data + row) ^ column));
                var scale = (byte)(data ^ column);
                rows[row][column] = GaloisField.Multiply(scale, cauchy);
            }
        }
        return rows;
    }

    /// <summary>Returns a matrix with a row per missing stripe and a column per present stripe.</summary>
    public static byte[][] ForRebuild(byte[][] parity, ReadOnlySpan<int> present, ReadOnlySpan<int> missing)
    {
        var presentFromData = new byte[present.Length][];
        for (var i = 0; i < present.Length; i++)
            presentFromData[i] = RowOf(parity, present[i]);

        var dataFromPresent = Invert(presentFromData);
        var rows = new byte[missing.Length][];
        for (var i = 0; i < missing.Length; i++)
            rows[i] = Multiply(RowOf(parity, missing[i]), dataFromPresent);
        return rows;
    }

    /// <summary>Returns the coefficients that compute a stripe from the data (a unit row for a data stripe).</summary>
    private static byte[] RowOf(byte[][] parity, int stripe)
    {
        var data = parity[0].Length;
        if (stripe >= data)
            return (byte[])parity[stripe - data].Clone();

        var row = new byte[data];
        row[stripe] = 1;
        return row;
    }

    private static byte[] Multiply(byte[] row, byte[][] matrix)
    {
        var product = new byte[row.Length];
        for (var i = 0; i < row.Length; i++)
            AddMultiple(product, row[i], matrix[i]);
        return product;
    }

    /// <summary>Inverts a matrix by Gauss-Jordan elimination, overwriting the input.</summary>
    private static byte[][] Invert(byte[][] matrix)
    {
        var size = matrix.Length;
        var inverse = new byte[size][];
        for (var i = 0; i < size; i++)
        {
            inverse[i] = new byte[size];
            inverse[i][i] = 1;
        }

        for (var column = 0; column < size; column++)
        {
            var pivot = Array.FindIndex(matrix, column, row => row[column] != 0);
            (matrix[column], matrix[pivot]) = (matrix[pivot], matrix[column]);
            (inverse[column], inverse[pivot]) = (inverse[pivot], inverse[column]);

            var factor = GaloisField.Inverse(matrix[column][column]);
            Scale(matrix[column], factor);
            Scale(inverse[column], factor);

            for (var row = 0; row < size; row++)
            {
                if (row == column)
                    continue;
                var multiple = matrix[row][column];
                AddMultiple(matrix[row], multiple, matrix[column]);
                AddMultiple(inverse[row], multiple, inverse[column]);
            }
        }
        return inverse;
    }

    private static void Scale(byte[] row, byte factor)
    {
        var multiples = GaloisField.MultiplesOf(factor);
        for (var i = 0; i < row.Length; i++)
            row[i] = multiples[row[i]];
    }

    private static void AddMultiple(byte[] sum, byte factor, byte[] row)
    {
        if (factor == 0)
            return;
        var multiples = GaloisField.MultiplesOf(factor);
        for (var i = 0; i < sum.Length; i++)
            sum[i] ^= multiples[row[i]];
    }
}
