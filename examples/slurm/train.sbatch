#!/bin/bash
#SBATCH --nodes=32 --segment=16 --exclusive
#SBATCH --ntasks-per-node=4 --gres=gpu:4 --time=2-00:00:00
srun python train.py
